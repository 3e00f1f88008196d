package dev.millrace.engine.integration.resync;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.format.SegmentName;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** A master with a base near its end, and a replica that has missed the writes before it. */
final class BaseFirstOutage {
  static final int MISSED_WRITES = 300;
  static final String LIBRARY =
      "#!lua name=jobs\nredis.register_function{function_name='seven', callback=function() return 7 end, flags={'no-writes'}}";

  final SimulatedServer master;
  final SimulatedServer replica;
  final long leftAt;
  final long baseAt;

  BaseFirstOutage(String... directives) {
    this(List.of(directives), _ -> {});
  }

  /** Both servers get the directives. {@code before} runs before the replica leaves. */
  BaseFirstOutage(List<String> directives, Consumer<BaseFirstOutage> before) {
    master = start(directives, "repl-backlog-size 16kb", "aof-segment-size 64kb");
    replica = start(directives, "repl-skip-replay always");
    replica.follow(master);
    master.client().text("SET", "old", 1);
    replica.awaitOffset(master);
    before.accept(this);
    replica.beginToFollow(SimulatedServer.NOWHERE);
    leftAt = offsetOf(replica);
    master.client().text("DEL", "old");
    master.client().text("FUNCTION", "LOAD", LIBRARY);
    for (int i = 0; i < MISSED_WRITES; i++) {
      master.client().text("SELECT", i % 3);
      master.client().text("INCR", "counter");
      master.client().text("SET", "key:" + i % 50, "v".repeat(1000) + i);
      sleepMillis(5);
    }
    baseAt = master.offset();
    master.client().text("BGREWRITEAOF");
    eventually(() -> master.log().contains("wrote an AOF base at offset " + baseAt));
    master.client().text("INCR", "counter");
  }

  private static SimulatedServer start(List<String> shared, String... own) {
    return SimulatedServer.start(
        Stream.concat(Stream.of(own), shared.stream()).toArray(String[]::new));
  }

  /** Returns while the base is loading. */
  void beginToLoad() {
    replica.client().text("CONFIG", "SET", "key-load-delay", 20_000);
    replica.beginToFollow(master.address());
    eventually(() -> state(replica).equals("loading"));
  }

  /** Returns when the replica is current, and needs many seconds for the gap. */
  void beginToFetch() {
    replica.routeTo(master).bandwidth(20_000);
    replica.follow(master);
    replica.awaitEqual(master);
    assertThat(state(replica)).isEqualTo("fetching");
  }

  void assertCatchesUpHavingSkipped(long bytes) {
    replica.awaitEqual(master);
    eventually(() -> state(replica).equals("none"));
    assertThat(replica.infoNumber("replication", "repl_skipped_bytes")).isEqualTo(bytes);
    assertThat(master.infoNumber("stats", "sync_full")).isLessThanOrEqualTo(1);
    assertHasTheMastersStream();
  }

  /** Compares the bytes of the segments from the start of the stream up to the base. */
  void assertHasTheMastersStream() {
    assertThat(replica.infoNumber("replication", "log_first_byte_offset")).isEqualTo(1);
    eventually(() -> streamOf(replica).length >= baseAt);
    assertThat(Arrays.copyOf(streamOf(replica), (int) baseAt))
        .isEqualTo(Arrays.copyOf(streamOf(master), (int) baseAt));
    eventually(() -> !Files.exists(replica.logDirectory().resolve("gap-" + leftAt)));
  }

  static byte[] streamOf(SimulatedServer server) {
    ByteArrayOutputStream stream = new ByteArrayOutputStream();
    try (Stream<Path> files = Files.list(server.logDirectory())) {
      for (Path file : files.sorted().toList()) {
        if (SegmentName.parse(file.getFileName().toString()).isPresent()) {
          stream.write(Files.readAllBytes(file));
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return stream.toByteArray();
  }

  static String state(SimulatedServer replica) {
    return replica.infoField("replication", "repl_skip_state");
  }

  static long offsetOf(SimulatedServer replica) {
    return replica.infoNumber("replication", "slave_repl_offset");
  }
}
