package dev.millrace.engine.simulation.scenario;

import dev.millrace.engine.simulation.machine.RespClient;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Coverage.Mechanism;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** Loads that need more memory or bandwidth than a run could afford all the time. */
record Surges(World world, Deployment deployment, Coverage coverage, Draw draw) {
  /**
   * They take 2 MB, because checked memory delays the reuse of the last megabyte that was freed.
   */
  private static final int CACHE_KEYS = 64;

  private static final int PEAK_WRITES = 10;
  private static final int PEAK_VALUE_BYTES = 512 << 10;

  /**
   * Fills several slabs, with few bytes of replication stream. Most of the keys are soon evicted or
   * expire, which leaves the slabs to be defragmented.
   */
  void fillMemory() {
    String offset = Integer.toString(draw.between(27_000, 32_000));
    List<List<String>> commands = new ArrayList<>();
    commands.add(List.of("MULTI"));
    for (int i = 0; i < CACHE_KEYS; i++) {
      int millis = i % 16 == 0 ? 2000 : draw.logUniform(10, 100);
      commands.add(List.of("SETRANGE", "cache:" + i, offset, "x"));
      commands.add(List.of("PEXPIRE", "cache:" + i, Integer.toString(millis)));
    }
    commands.add(List.of("EXEC"));
    send(commands);
  }

  /** Writes the 4 MB in a second at which an automatic rewrite waits. */
  void writePeak(Pacer pacer) {
    pacer.sleep(draw.millis(200, 1000));
    // The first rewrite of an AOF never waits.
    send(List.of(List.of("INCR", "peaks"), List.of("BGREWRITEAOF")));
    pacer.sleep(Duration.ofSeconds(1));
    if (!pacer.isActive()) {
      return;
    }
    List<List<String>> commands = new ArrayList<>();
    for (int i = 0; i < PEAK_WRITES; i++) {
      commands.add(List.of("SET", "peak", "p".repeat(PEAK_VALUE_BYTES)));
      commands.add(List.of("DEL", "peak"));
    }
    send(commands);
    for (Pacer peak = pacer.atMost(Duration.ofSeconds(2)); peak.isActive(); ) {
      peak.sleep(Duration.ofMillis(200));
      if (deployment.master().info().filter(Surges::hasWaitingRewrite).isPresent()) {
        coverage.add(Mechanism.POSTPONED_REWRITE);
      }
    }
  }

  /** A replica cannot add a SELECT to these segments, so Redis would misread them. */
  void fillSegmentsInAnotherDatabase() {
    List<List<String>> commands = new ArrayList<>(List.of(List.of("SELECT", "1")));
    commands.addAll(Collections.nCopies(12, List.of("SET", "elsewhere", "e".repeat(8 << 10))));
    send(commands);
  }

  private static boolean hasWaitingRewrite(Info info) {
    return info.is("aof_rewrite_scheduled", "1")
        && info.is("aof_rewrite_in_progress", "0")
        && info.is("rdb_bgsave_in_progress", "0")
        && info.is("aof_last_write_status", "ok");
  }

  private void send(List<List<String>> commands) {
    try (RespClient client = deployment.master().connect()) {
      client.sendAll(commands);
      for (List<String> _ : commands) {
        client.read();
      }
    } catch (IOException e) {
      // The server is down.
    }
  }
}
