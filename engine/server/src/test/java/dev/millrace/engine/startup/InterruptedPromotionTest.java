package dev.millrace.engine.startup;

import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A delayed replica that stands before a mistake, and is started as a master. */
@Tag("slow")
class InterruptedPromotionTest {
  private static final String LIMIT_FILE = "appendonlydir.until";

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
  void aCrashAtAnyStepOfThePromotionShouldNotReplayTheMistake(String limit) throws IOException {
    for (int step = 0; step < 40; step += 3) {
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

      Path file = replica.directory().resolve(LIMIT_FILE);
      boolean isRecorded = Files.exists(file) && Files.readString(file).split(" ", -1).length == 3;
      if (!isRecorded && !replica.log().contains("started a new AOF")) {
        // The promotion has left no trace.
        assertThat(step).isLessThan(12);
        continue;
      }
      replica.restart();
      assertThat(replica.client().text("APPEND", "k", "!")).as("step %d", step).isEqualTo("5");
      replica.kill();
      replica.restart();
      assertThat(replica.client().text("GET", "k")).as("step %d", step).isEqualTo("kept!");
      replica.kill();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Simulated
  void withoutAPromotionAMasterShouldNeitherDiscardNorApplyWhatIsHeldBack(boolean byTime)
      throws IOException {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = delayedReplicaOf(master);
    if (byTime) {
      replica.client().text("MILLRACE", "APPLY", "UNTIL", "TIME", replica.host.currentTimeMillis());
    } else {
      replica.client().text("MILLRACE", "APPLY", "UNTIL", master.offset());
    }
    sleepMillis(100);
    master.client().text("SET", "k", "held back");
    catchUp(replica, master);
    replica.stop();

    assertThat(replica.refusedRestart()).contains("holds back writes", LIMIT_FILE);
    replica.restart(master.replicaOf());
    catchUp(replica, master);
    assertThat(replica.client().text("GET", "k")).isEqualTo("kept");
    replica.stop();
    Files.delete(replica.directory().resolve(LIMIT_FILE));
    replica.restart();
    assertThat(replica.client().text("GET", "k")).isEqualTo("held back");
  }
}
