package dev.millrace.engine.integration.resync;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a replica that returns and applies many commands at once. */
@Tag("server")
@Timeout(120)
class CatchUpTest {
  @Test
  @Simulated
  void aLostLinkShouldBeRetriedAtOnceButNotInALoop() {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = SimulatedServer.start();
    replica.follow(master);
    for (int i = 0; i < 4; i++) {
      master.client().text("CLIENT", "KILL", "TYPE", "replica");
      sleepMillis(150);
      assertThat(master.infoNumber("stats", "sync_partial_ok")).isEqualTo(1);
    }
    eventually(() -> master.infoNumber("stats", "sync_partial_ok") == 2);
  }

  @Test
  void statisticsAndTheSlowLogShouldSeeEveryCommandOfALongStream() {
    try (InProcessServer master = InProcessServer.start();
        InProcessServer replica =
            InProcessServer.start(
                "--slowlog-log-slower-than", "0", "--slowlog-max-len", "100000")) {
      replica.follow(master.port());
      Followers.awaitLink(replica);
      SplittableRandom random = new SplittableRandom(1);
      StringBuilder writes = new StringBuilder();
      for (int i = 0; i < 5000; i++) {
        writes.append(
            "MULTI\r\nINCR n\r\nZADD z %d.%04d m%d\r\nEXEC\r\n"
                .formatted(random.nextInt(-999, 999), i, random.nextInt(4000)));
      }
      master.client().sendRaw(writes.toString().getBytes(StandardCharsets.US_ASCII));
      for (int i = 0; i < 20_000; i++) {
        master.client().read();
      }
      assertThat(master.client().text("WAIT", 1, 0)).isEqualTo("1");
      assertThat(replica.digest()).isEqualTo(master.digest());
      for (String command : List.of("multi", "incr", "zadd", "exec")) {
        assertThat(replica.infoField("commandstats", "cmdstat_" + command))
            .startsWith("calls=5000,")
            .doesNotContain("usec=0,");
      }
      assertThat(Long.parseLong(replica.client().text("SLOWLOG", "LEN"))).isGreaterThan(15_000);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  @Simulated
  void slowReadsAndTheMastersStreamShouldBothMakeProgress(int delaySeconds) {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = SimulatedServer.start("repl-apply-delay " + delaySeconds);
    replica.follow(master);
    replica.client().text("CLIENT", "PAUSE", 3_600_000, "WRITE");
    for (int i = 0; i < 100; i++) {
      master.client().text("SET", "key" + i, "v".repeat(60_000));
    }
    // Two readers take turns, so that a request waits at the end of every round.
    List<RespClient> readers = List.of(replica.connect(), replica.connect());
    byte[] slowRead = "DEBUG SLEEP 0.2\r\nDBSIZE\r\n".getBytes(StandardCharsets.US_ASCII);
    readers
        .getFirst()
        .sendRaw("CLIENT REPLY SKIP\r\nCLIENT UNPAUSE\r\n".getBytes(StandardCharsets.US_ASCII));
    readers.getFirst().sendRaw(slowRead);
    Object keys = 0L;
    for (int i = 0; i < 30; i++) {
      sleepMillis(50);
      readers.get((i + 1) % 2).sendRaw(slowRead);
      readers.get(i % 2).read();
      keys = readers.get(i % 2).read();
    }
    assertThat(keys).isEqualTo(100L);
  }
}
