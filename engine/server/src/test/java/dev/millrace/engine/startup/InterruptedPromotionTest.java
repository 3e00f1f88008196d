package dev.millrace.engine.startup;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A delayed replica that stands before a mistake, and is started as a master. */
@Tag("slow")
class InterruptedPromotionTest {
  private static SimulatedServer delayedReplicaOf(SimulatedServer master) {
    SimulatedServer replica = SimulatedServer.start("repl-apply-delay 3600", "appendfsync always");
    replica.follow(master);
    master.client().text("SET", "k", "kept");
    replica.awaitOffset(master);
    sleepMillis(3000);
    return replica;
  }

  private static void catchUp(SimulatedServer replica, SimulatedServer master) {
    replica.awaitOffset(master);
    replica.client().text("MILLRACE", "APPLY", "CATCHUP");
    sleepMillis(2000);
  }

  @ParameterizedTest
  @ValueSource(strings = {"offset", "offset within the mistake", "time", "configuration"})
  @Simulated
  void aCrashAtAnyStepOfThePromotionShouldNotReplayTheMistake(String limit) {
    // A limit of the configuration is on disk only after the promotion's first steps.
    for (int step = limit.equals("configuration") ? 12 : 0; step < 40; step += 3) {
      SimulatedServer master = SimulatedServer.start();
      SimulatedServer replica = delayedReplicaOf(master);
      long now = replica.host.currentTimeMillis();
      Object[] command =
          switch (limit) {
            case "offset" -> new Object[] {"MILLRACE", "APPLY", "UNTIL", master.offset()};
            case "time" -> new Object[] {"MILLRACE", "APPLY", "UNTIL", "TIME", now};
            case "configuration" ->
                new Object[] {"CONFIG", "SET", "repl-apply-until", master.offset()};
            default -> new Object[] {"MILLRACE", "APPLY", "UNTIL", master.offset() + 5};
          };
      assertThat(replica.client().text(command)).isEqualTo("OK");
      sleepMillis(100);
      master.client().text("FLUSHALL");
      catchUp(replica, master);

      replica.disk.device().hangAfter(step);
      replica.connect().send("REPLICAOF", "NO", "ONE");
      sleepMillis(500);
      replica.kill();
      master.kill();
      replica.disk.device().repair();

      replica.restart();
      assertThat(replica.client().text("APPEND", "k", "!")).as("step %d", step).isEqualTo("5");
      replica.kill();
      replica.restart();
      assertThat(replica.client().text("GET", "k")).as("step %d", step).isEqualTo("kept!");
      replica.kill();
    }
  }

  @Test
  @Simulated
  void aLimitThatOutlivesThePromotionShouldDiscardNoWriteOfTheNewMaster() throws IOException {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = delayedReplicaOf(master);
    replica.client().text("MILLRACE", "APPLY", "UNTIL", master.offset() + 1000);
    catchUp(replica, master);
    Path file = replica.directory().resolve("appendonlydir.until");
    byte[] limit = Files.readAllBytes(file);
    assertThat(replica.client().text("REPLICAOF", "NO", "ONE")).isEqualTo("OK");
    replica.client().text("SET", "later", "v".repeat(2000));
    eventually(() -> !Files.exists(file));
    replica.kill();
    Files.write(file, limit);

    for (int i = 0; i < 2; i++) {
      replica.restart();
      assertThat(replica.client().text("STRLEN", "later")).isEqualTo("2000");
      replica.kill();
    }
  }
}
