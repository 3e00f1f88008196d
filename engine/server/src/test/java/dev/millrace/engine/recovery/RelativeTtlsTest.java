package dev.millrace.engine.recovery;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.client.RequestWriter;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedMaster;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.ScriptedMaster;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Restarts of a server whose AOF has the relative TTLs that Redis before 7.0 replicates. */
@Tag("slow")
class RelativeTtlsTest {
  private static final String RDB = "REDIS0009\372\11redis-ver\0056.2.6\377" + "\0".repeat(8);
  private static final String UNDATED = "does not record when";
  private static final List<String> KEYS = List.of("a", "b", "c", "d", "e", "f", "g", "h", "i");

  /** Returns a replica that has just applied one command of each kind, over several seconds. */
  private static SimulatedServer replicaOfRedis6() {
    SimulatedServer replica = SimulatedServer.start("appendonly yes");
    replica.client().text("SET", "k", "v");
    byte[] payload = (byte[]) Objects.requireNonNull(replica.client().call("DUMP", "k"));
    List<List<String>> commands =
        List.of(
            List.of("MSET", "e", "v", "f", "v", "g", "v"),
            List.of("SET", "lock", "v", "PX", "100000"),
            List.of("SETEX", "a", "3600", "v"),
            List.of("PSETEX", "b", "3600000", "v"),
            List.of("SET", "c", "v", "EX", "3600"),
            List.of("SET", "d", "v", "NX", "PX", "3600000"),
            List.of("EXPIRE", "e", "3600"),
            List.of("MULTI"),
            List.of("PEXPIRE", "f", "3600000"),
            List.of("EXEC"),
            List.of("GETEX", "g", "EX", "3600"),
            List.of("RESTORE", "h", "3600000", new String(payload, ISO_8859_1)),
            List.of("EVAL", "redis.call('set', KEYS[1], 1, 'EX', 60)", "1", "renewed"),
            List.of("INCR", "renewed"),
            List.of("EXPIRE", "renewed", "3600"),
            List.of("EVAL", "redis.call('setex', KEYS[1], 3600, 'v')", "1", "i"));
    ScriptedMaster master =
        SimulatedMaster.start(link -> {
          link.handshake();
          link.send("+FULLRESYNC " + "a".repeat(40) + " 1000\r\n");
          link.sendDataset(RDB.getBytes(ISO_8859_1));
          for (List<String> command : commands) {
            sleepMillis(700);
            link.send(RequestWriter.encode(ISO_8859_1, command));
          }
          link.readUntilClosed();
        });
    replica.beginToFollow(master.address());
    replica.awaitLink();
    eventually(() -> replica.client().text("EXISTS", "i").equals("1"));
    return replica;
  }

  private static List<Long> expiries(SimulatedServer server) {
    return KEYS.stream()
        .map(key -> Long.valueOf(server.client().text("PEXPIRETIME", key)))
        .toList();
  }

  private static void assertKeptOverTwoRestarts(SimulatedServer server, List<Long> before) {
    for (int run = 0; run < 2; run++) {
      sleepMillis(200_000);
      server.restart();

      List<Long> after = expiries(server);
      for (int i = 0; i < KEYS.size(); i++) {
        assertThat(before.get(i)).isPositive();
        assertThat(after.get(i) - before.get(i)).as(KEYS.get(i)).isBetween(0L, 2000L);
      }
      assertThat(server.client().text("MGET", "lock", "renewed")).isEqualTo("[(nil), 2]");
      server.stop();
    }
    assertThat(server.log()).contains("recovered 0 keys from the base").doesNotContain(UNDATED);
  }

  @Test
  @Simulated
  void aRestartShouldKeepTheExpiries() {
    SimulatedServer server = replicaOfRedis6();
    List<Long> before = expiries(server);
    server.stop();

    assertKeptOverTwoRestarts(server, before);
    assertThat(server.log()).contains("Redis 6.2.6", "Going back needs Redis 7.0 or later");
  }

  @Test
  @Simulated
  void aCrashInTheMiddleOfABurstShouldKeepTheExpiries() throws IOException {
    SimulatedServer server = replicaOfRedis6();
    List<Long> before = expiries(server);
    long end = server.offset();
    sleepMillis(20);
    server.kill();
    assertThat(new WriteTimesFile(server.logDirectory()).firstFrom(end)).isNull();

    assertKeptOverTwoRestarts(server, before);
  }

  @Test
  @Simulated
  void withoutRecordedTimesTheTtlsShouldStartAgainWithAWarning() throws IOException {
    SimulatedServer server = replicaOfRedis6();
    server.stop();
    Files.delete(server.logDirectory().resolve("ledger/times"));
    sleepMillis(200_000);
    server.restart();

    assertThat(Long.valueOf(server.client().text("TTL", "a"))).isBetween(3590L, 3600L);
    assertThat(server.log()).contains(UNDATED + " 12 commands", "BGREWRITEAOF");
  }
}
