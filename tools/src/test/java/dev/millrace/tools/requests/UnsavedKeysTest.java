package dev.millrace.tools.requests;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.format.BaseName;
import dev.millrace.engine.admin.debug.KeyDigests;
import dev.millrace.engine.client.Reply;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.pipeline.Slice;
import dev.millrace.engine.plugin.OwnDataset;
import dev.millrace.engine.server.Insight;
import dev.millrace.engine.server.SnapshotInsight;
import dev.millrace.engine.simulation.machine.RespClient;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.snapshot.KeyspaceLoader;
import dev.millrace.engine.snapshot.RdbReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs every write command, plugins included, while a snapshot has not saved its keys. The file
 * must hold them as they were before. The server is simulated, so that the test can hold its scan.
 *
 * <p>It runs them on small, packed, medium and large values, and on a large one that is partly
 * saved. It fails if a write command of the command table has no line in {@code WriteExamples}.
 */
@Tag("slow")
class UnsavedKeysTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final String AOF = "/data/appendonlydir";
  private static final long QUEUE_BYTES = 32 << 20;
  private static final String LIBRARY =
      "#!lua name=library\nredis.register_function('f', function() end)";

  /** The form of the values, and how far the snapshot has got with them. */
  enum Values {
    SMALL(0),
    /** Listpacks that are too long for their entry. */
    PACKED(500),
    /** Hash tables, trees and chains of nodes, which a snapshot copies at once. */
    MEDIUM(110),
    /** The same, but saved in slices. */
    LARGE(110),
    /** The snapshot has saved the first slices of one of them. */
    LARGE_AND_BEGUN(110);

    private final int elementBytes;

    Values(int elementBytes) {
      this.elementBytes = elementBytes;
    }

    List<String> directives() {
      int entries = this == SMALL || this == PACKED ? 128 : 4;
      int bytes = this == PACKED ? 1000 : 64;
      return List.of(
          "redis-version 8.8",
          "save \"\"",
          "appendonly yes",
          "appendfsync no",
          "auto-aof-rewrite-percentage 0",
          "aof-retention-size 4kb",
          "hash-max-listpack-entries " + entries,
          "hash-max-listpack-value " + bytes,
          "set-max-listpack-entries " + entries,
          "set-max-listpack-value " + bytes,
          "set-max-intset-entries " + entries,
          "zset-max-listpack-entries " + entries,
          "zset-max-listpack-value " + bytes,
          "list-max-listpack-size " + entries,
          "stream-node-max-entries " + entries);
    }
  }

  /** What a snapshot should hold, and its file. */
  private record Outcome(String example, Map<String, String> before, byte[] rdb) {}

  @Test
  void everyWriteCommandShouldHaveAnExample() {
    Set<String> shown =
        WriteExamples.all().stream()
            .map(List::getLast)
            .flatMap(
                request -> Stream.of(request.getFirst(), request.getFirst() + "|" + request.get(1)))
            .map(name -> name.toLowerCase(Locale.ROOT))
            .collect(Collectors.toSet());
    List<String> declared = new ArrayList<>();
    World.run(1, world -> declared.addAll(new HeldScans(world, Values.SMALL).writeCommands()));
    assertThat(declared).contains("set", "xgroup|create", "bf.add", "json.set", "ts.add");
    assertThat(declared).filteredOn(name -> !shown.contains(name)).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void aSnapshotShouldNotShowALaterWrite(Values values) throws IOException {
    List<Outcome> outcomes = new ArrayList<>();
    World.run(
        1,
        world -> {
          HeldScans server = new HeldScans(world, values);
          for (List<List<String>> example : WriteExamples.all()) {
            outcomes.add(server.play(example));
          }
        });
    // A simulated thread cannot load an RDB file.
    try (OwnDataset loaded = Insight.newDataset()) {
      for (Outcome outcome : outcomes) {
        assertThat(load(outcome.rdb, loaded)).as(outcome.example).isEqualTo(outcome.before);
      }
    }
  }

  private static Map<String, String> load(byte[] rdb, OwnDataset into) throws IOException {
    into.keyspace().flush(false);
    List<String> libraries = new ArrayList<>();
    try (RdbReader reader =
        new RdbReader(
            Channels.newChannel(new ByteArrayInputStream(rdb)),
            into.keyspace().databases(),
            true)) {
      reader.read(
          new KeyspaceLoader(into.keyspace())
              .onFunctionLibrary(source -> libraries.add(new String(source, ISO_8859_1))));
    }
    Map<String, String> contents = KeyDigests.of(into.keyspace());
    contents.put("libraries", Integer.toString(libraries.size()));
    return contents;
  }

  /** A server whose snapshots stand still while it runs the last request of an example. */
  private static final class HeldScans {
    private final World world;
    private final Values values;
    private final Service service;
    private final Insight server;
    private final RespClient client;
    private final Map<String, String> placeholders = new HashMap<>(Map.of("$library", LIBRARY));
    private boolean isHeld;

    /** The clock reads that a large value still gets, or -1 until the scan finds one. */
    private int slicesLeft;

    HeldScans(World world, Values values) throws Exception {
      this.world = world;
      this.values = values;
      service = start("server");
      placeholders.put("$peer", start("peer").host.address());
      server = new Insight(service.node().server().orElseThrow());
      client = world.connect(service.host);
      SnapshotInsight snapshots = new SnapshotInsight(server);
      if (values == Values.LARGE || values == Values.LARGE_AND_BEGUN) {
        snapshots.limit(QUEUE_BYTES, QUEUE_BYTES, 100);
      }
      snapshots.observeScan(
          () -> !isHeld || slicesLeft < 0,
          (_, isLarge) -> slicesLeft = isLarge && slicesLeft < 0 ? 3 : slicesLeft);
      snapshots.beforeSlice(this::beforeSlice);
    }

    private Service start(String name) throws Exception {
      Service started = new Service(world, name, Mode.STANDALONE, values.directives());
      started.start();
      world.await(name + " is ready", TIMEOUT, started::isReady);
      return started;
    }

    private void beforeSlice() {
      if (isHeld && slicesLeft > 0) {
        slicesLeft--;
      } else if (isHeld) {
        // The step's time is over before it has saved anything.
        world.sleep(Duration.ofNanos(Slice.STEP_NANOS));
      }
    }

    List<String> writeCommands() {
      return server.core().commands().all().stream()
          .flatMap(each -> Stream.concat(Stream.of(each), each.subcommands().values().stream()))
          .filter(Command::isWrite)
          .map(Command::fullName)
          .toList();
    }

    Outcome play(List<List<String>> example) throws Exception {
      String name = "%.120s".formatted(example);
      List<List<String>> creation = WriteExamples.keysOf(example, values.elementBytes);
      call(List.of("FUNCTION", "DELETE", "library"));
      call(List.of("FLUSHALL"));
      client.sendAll(creation);
      for (List<String> request : creation) {
        assertThat(client.read()).as("%s", request).isNotInstanceOf(Reply.Failure.class);
      }
      for (List<String> request : example.subList(0, example.size() - 1)) {
        assertThat(call(request)).as(name).isNotInstanceOf(Reply.Failure.class);
      }
      Map<String, String> before = contents();

      isHeld = true;
      slicesLeft = values == Values.LARGE_AND_BEGUN ? -1 : 0;
      // FLUSHALL would cancel a BGSAVE.
      call(List.of("BGREWRITEAOF"));
      world.await("the snapshot begins", TIMEOUT, server.storage().snapshots()::isRunning);
      assertThat(callLast(example.getLast())).as(name).isNotInstanceOf(Reply.Failure.class);
      isHeld = false;
      world.await("the snapshot ends", TIMEOUT, () -> !server.storage().snapshots().isRunning());

      assertThat(contents()).as("%s changes something", name).isNotEqualTo(before);
      String base = new BaseName(server.storage().bases().cutOffset()).fileName();
      return new Outcome(name, before, service.disk.read(AOF, base));
    }

    /** Only a master may send the commands that delete slots. */
    private Reply callLast(List<String> request) throws IOException {
      boolean isMasters = request.getFirst().matches("TRIMSLOTS|CLUSTER");
      server.clients().all().forEach(each -> each.masterOrInternal(isMasters));
      Reply reply = call(request);
      server.clients().all().forEach(each -> each.masterOrInternal(false));
      return reply;
    }

    private Reply call(List<String> request) throws IOException {
      Reply reply =
          client.call(
              request.stream()
                  .map(word -> placeholders.getOrDefault(word, word))
                  .toArray(String[]::new));
      if (reply instanceof Reply.Text text) {
        placeholders.put("$r", text.text());
      } else if (reply instanceof Reply.Items items
          && items.all().size() == 2
          && items.all().getFirst() instanceof Reply.Number cursor
          && items.all().getLast() instanceof Reply.Text chunk) {
        placeholders.putAll(Map.of("$1", Long.toString(cursor.value()), "$2", chunk.text()));
      }
      return reply;
    }

    private Map<String, String> contents() throws IOException {
      Map<String, String> contents =
          CompletableFuture.supplyAsync(
                  () -> KeyDigests.of(server.core().dataset().keyspace),
                  service.node().context().orElseThrow().executor())
              .join();
      Reply.Items libraries = (Reply.Items) client.call("FUNCTION", "LIST");
      contents.put("libraries", Integer.toString(libraries.all().size()));
      return contents;
    }
  }
}
