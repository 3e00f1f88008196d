package dev.millrace.engine.pipeline;

import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a key is in the AOF before RESTORE tells MIGRATE to delete the other copy. */
class RestoreReplyTest {

  private static Object payload(SimulatedServer server) {
    server.client().text("SET", "model", "value");
    Object payload = requireNonNull(server.client().call("DUMP", "model"));
    sleepMillis(2000);
    return payload;
  }

  @ParameterizedTest
  @ValueSource(strings = {"RESTORE", "RESTORE-ASKING"})
  @Simulated
  void anAcknowledgedKeyShouldSurviveAKillWithoutAnFsync(String command) {
    SimulatedServer server = SimulatedServer.start("appendonly yes");
    Object payload = payload(server);
    server.disk.device().delayFsyncs(Duration.ofMinutes(1));
    for (int i = 0; i < 20; i++) {
      server.client().text(command, "key" + i, 0, payload);
    }
    server.kill();
    server.disk.device().repair();
    server.restart();

    assertThat(server.client().text("GET", "key19")).isEqualTo("value");
  }

  @Test
  @Simulated
  void aHungDiskShouldDelayOnlyThatClientsRepliesAndKeepTheirOrder() {
    SimulatedServer server = SimulatedServer.start("appendonly yes");
    Object payload = payload(server);
    server.disk.device().hangAfter(0);
    RespClient migration = server.connect();
    migration.send("RESTORE", "a", 0, payload);
    migration.send("ECHO", "between");
    sleepMillis(100);

    assertThat(server.client().text("GET", "model")).isEqualTo("value");
    assertThat(migration.hasInput()).isFalse();

    server.disk.device().repair();
    assertThat(migration.read()).isEqualTo("OK");
    assertThat(RespClient.render(migration.read())).isEqualTo("between");
  }

  @ParameterizedTest
  @ValueSource(strings = {"aof-write-before-reply no", "appendonly no"})
  @Simulated
  void theReplyShouldNotWaitIfTheOperatorSaysSo(String directive) {
    SimulatedServer server = SimulatedServer.start(directive);
    Object payload = payload(server);
    server.disk.device().hangAfter(0);

    assertThat(server.client().text("RESTORE", "key", 0, payload)).isEqualTo("OK");
  }
}
