package dev.millrace.tools.combinations;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.RespError;
import dev.millrace.tools.Replies;
import dev.millrace.tools.Waits;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Reads the change stream of every shard. Like the consumers in the manual, it uses the changes to
 * maintain a copy of the dataset and to record each client write. A temporary server holds the
 * copy, with one database per shard.
 */
final class Consumer implements AutoCloseable {
  static final String STREAM = "changes";
  private static final Pattern CANNOT_CONTINUE =
      Pattern.compile("diverged|does not know|beyond the end|AOF starts at|no longer exists");

  /** The consumer's state for one shard. */
  private static final class Copy {
    private final int database;
    private final List<String> clientWrites = new ArrayList<>();
    private String lastId = "0";

    Copy(int database) {
      this.database = database;
    }
  }

  private final Deployment deployment;
  private final RespClient scratch;
  private final Map<String, Copy> copies = new HashMap<>();
  private final Map<Server, RespClient> connections = new HashMap<>();
  private final List<String> errors = new ArrayList<>();
  private final Thread thread = Thread.ofPlatform().name("consumer").unstarted(this::run);
  private volatile boolean stopped;

  Consumer(Deployment deployment, int scratchPort) {
    this.deployment = deployment;
    scratch = RespClient.connect(scratchPort);
  }

  void start() {
    thread.start();
  }

  private void run() {
    while (!stopped) {
      for (Server node : deployment.nodes()) {
        try {
          readIfMaster(node);
        } catch (IOException | UncheckedIOException | IllegalStateException e) {
          Optional.ofNullable(connections.remove(node)).ifPresent(RespClient::close);
          recordError(node + ": " + e);
        }
      }
      Waits.pause(300);
    }
    connections.values().forEach(RespClient::close);
  }

  private void readIfMaster(Server node) throws IOException {
    RespClient client = connections.get(node);
    if (client == null) {
      client = node.connect(Access.User.CONSUMER);
      connections.put(node, client);
    }
    if (!RespClient.render(client.call("HELLO")).contains("role, master")) {
      return;
    }
    String shard =
        deployment.site.plan.kind().isCluster() ? client.text("CLUSTER", "MYSHARDID") : "";
    String from = lastId(shard);
    Object reply = client.call("XREAD", "COUNT", 1000, "STREAMS", STREAM, from);
    if (reply instanceof RespError error && CANNOT_CONTINUE.matcher(error.text()).find()) {
      recordError(node + ": " + error.text());
      discard(shard);
    } else if (reply != null) {
      apply(shard, from, Replies.list(Replies.list(Replies.list(reply).getFirst()).get(1)));
    }
  }

  private synchronized void recordError(String error) {
    if (!errors.contains(error)) {
      errors.add(error);
    }
  }

  private synchronized String lastId(String shard) {
    return select(shard).lastId;
  }

  private Copy select(String shard) {
    Copy copy = copies.computeIfAbsent(shard, _ -> new Copy(copies.size() + 1));
    scratch.text("SELECT", copy.database);
    return copy;
  }

  private synchronized void apply(String shard, String from, List<?> entries) {
    Copy copy = select(shard);
    if (!copy.lastId.equals(from)) {
      return; // This shard was reset while we read the entries, so they are stale.
    }
    for (Object entry : entries) {
      List<?> fields = Replies.list(Replies.list(entry).get(1));
      List<Object> command = new ArrayList<>();
      boolean isClientWrite = true;
      for (int i = 0; i < fields.size(); i += 2) {
        String field = RespClient.render(fields.get(i));
        if (field.equals("command") || field.startsWith("arg")) {
          command.add(fields.get(i + 1));
        }
        isClientWrite &= !field.equals("migration") && !field.equals("snapshot");
      }
      scratch.text(command.toArray());
      if (isClientWrite) {
        copy.clientWrites.add(
            command.stream().map(RespClient::render).collect(Collectors.joining(" ")));
      }
      copy.lastId = RespClient.render(Replies.list(entry).getFirst());
    }
  }

  private synchronized void discard(String shard) {
    Copy copy = select(shard);
    scratch.text("FLUSHDB");
    copy.clientWrites.clear();
    copy.lastId = "0";
  }

  /** Discards all state and restarts from the beginning, like a new consumer. */
  synchronized void startOver() {
    List.copyOf(copies.keySet()).forEach(this::discard);
  }

  synchronized void assertCopyIs(Map<String, String> dataset) {
    Map<String, String> all = new TreeMap<>();
    for (String shard : List.copyOf(copies.keySet())) {
      select(shard);
      Replies.dataset(scratch)
          .forEach((key, value) -> all.merge(key, value, (one, other) -> one + " and " + other));
    }
    assertThat(all)
        .as("the consumer's copy; it met the errors %s", errors)
        .containsExactlyInAnyOrderEntriesOf(dataset);
  }

  /**
   * Checks that the consumer recorded only real client writes, and each at most once. This fails if
   * the change stream reports slot migration as client writes: a migrated key would look deleted,
   * or a write would appear on both shards.
   */
  synchronized void assertSawEachClientWriteAtMostOnceAndNoOther() {
    List<String> writes =
        copies.values().stream().flatMap(copy -> copy.clientWrites.stream()).toList();
    assertThat(writes.stream().filter(write -> write.startsWith("APPEND ")))
        .isNotEmpty()
        .doesNotHaveDuplicates();
    assertThat(
            writes.stream()
                .filter(write ->
                    !write.startsWith("APPEND ")
                        && !write.startsWith("FUNCTION LOAD ")
                        && !write.contains(PluginKeys.KEY_PREFIX)
                        && !(write.matches("DEL \\S+") && Writer.deletes(write))))
        .as("changes that no client made, and that are not marked as a migration")
        .isEmpty();
  }

  @Override
  public void close() {
    stopped = true;
    Waits.until(
        "the consumer has ended", () -> assertThat(thread.join(Duration.ofSeconds(1))).isTrue());
    scratch.close();
  }
}
