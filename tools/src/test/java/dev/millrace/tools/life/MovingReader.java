package dev.millrace.tools.life;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.simulation.life.Observer;
import dev.millrace.engine.simulation.life.Operator;
import dev.millrace.engine.simulation.machine.RespClient;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Draw;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Keeps a copy of the keys by reading the change stream, each time from another node. It reads only
 * what all nodes have, so no node may refuse its ID, unless retention has passed that.
 */
final class MovingReader implements Observer {
  private static final String STREAM = "changes";

  private record Change(String id, Map<String, String> fields) {
    static Change of(Reply entry) {
      List<Reply> parts = items(items(entry).getLast());
      Map<String, String> fields = new HashMap<>();
      for (int i = 0; i < parts.size(); i += 2) {
        fields.put(text(parts.get(i)), text(parts.get(i + 1)));
      }
      return new Change(text(items(entry).getFirst()), fields);
    }
  }

  private final World world;
  private final Draw draw;
  private final Set<String> copy = new HashSet<>();

  /** The ID under which each change was first seen, by its offset. */
  private final Map<String, String> ids = new HashMap<>();

  private String position = "0";

  MovingReader(World world, Draw draw) {
    this.world = world;
    this.draw = draw;
  }

  @Override
  public List<String> directives() {
    return List.of("change-stream-key " + STREAM, "change-stream-retention 16kb");
  }

  @Override
  public void observe(View view) throws Exception {
    for (Service node : view.withAof()) {
      for (Reply entry : items(call(node, "XRANGE", STREAM, "1", "+"))) {
        String id = Change.of(entry).id();
        String first = ids.computeIfAbsent(id.substring(0, id.indexOf('-')), _ -> id);
        assertThat(id).as("the ID of a change on %s", node).isEqualTo(first);
      }
    }
    if (!view.withAof().isEmpty()) {
      Service node = draw.of(view.withAof());
      new Operator(world)
          .await(
              "the reader's copy from " + node + " is complete",
              () -> !read(node) && copy.equals(view.keys()));
    }
  }

  /** Returns whether there may be more to read. */
  private boolean read(Service node) throws IOException {
    Reply reply = call(node, "XREAD", "COUNT", "50", "STREAMS", STREAM, position);
    if (reply instanceof Reply.Failure(String error)) {
      assertThat(error)
          .as("%s refuses the ID %s", node, position)
          .contains("the AOF starts at offset");
      copy.clear();
      position = "0";
      return true;
    }
    List<Reply> streams = items(reply);
    for (Reply entry : streams.isEmpty() ? streams : items(items(streams.getFirst()).getLast())) {
      Change change = Change.of(entry);
      apply(change.fields());
      position = change.id();
    }
    return !streams.isEmpty();
  }

  private void apply(Map<String, String> fields) {
    List<String> keys =
        fields.values().stream().filter(value -> value.startsWith(KEY_PREFIX)).toList();
    switch (fields.getOrDefault("command", "")) {
      case "SET", "MSET" -> copy.addAll(keys);
      case "DEL", "UNLINK" -> keys.forEach(copy::remove);
      case "FLUSHALL" -> copy.clear();
      case String other -> assertThat(other).isIn("PEXPIREAT", "PING");
    }
  }

  private Reply call(Service node, String... command) throws IOException {
    try (RespClient client = world.connect(node.host)) {
      client.timeout(Duration.ofSeconds(10));
      // Only a replica in a cluster needs it, and others refuse it.
      client.call("READONLY");
      return client.call(command);
    }
  }

  private static List<Reply> items(Reply reply) {
    assertThat(reply).isNotInstanceOf(Reply.Failure.class);
    return reply instanceof Reply.Items(List<Reply> all) ? all : List.of();
  }

  private static String text(Reply reply) {
    return ((Reply.Text) reply).text();
  }
}
