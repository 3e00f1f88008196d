package dev.millrace.engine.persistence;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the warning that save points start no save while the AOF is on. */
class IdleSavePointsTest {
  private static List<String> warnings(SimulatedServer server) {
    return server.log().lines().filter(line -> line.matches(".*WARN.* save points .*")).toList();
  }

  @Test
  @Simulated
  void aStartShouldWarnAndNameWhatToUseInstead() {
    try (SimulatedServer server = SimulatedServer.start("appendonly yes", "save 2 1")) {
      assertThat(warnings(server))
          .singleElement()
          .asString()
          .contains("'save 2 1'", "dump.rdb", "millrace backup", "BGSAVE");
    }
  }

  @Test
  @Simulated
  void configSetShouldWarnOnceForEachChangeThatLeavesSavePointsIdle() {
    try (SimulatedServer server = SimulatedServer.start("appendonly no", "save 2 1")) {
      server.client().text("CONFIG", "SET", "save", "3 1");
      server.client().call("CONFIG", "SET", "appendonly", "yes", "hz", "no number");
      assertThat(warnings(server)).isEmpty();

      server.client().text("CONFIG", "SET", "appendonly", "yes");
      server.client().text("CONFIG", "SET", "save", "3 1", "hz", "20");
      assertThat(warnings(server)).hasSize(1);

      server.client().text("CONFIG", "SET", "save", "4 1");
      server.client().text("CONFIG", "SET", "save", "");
      server.client().text("CONFIG", "SET", "save", "5 1", "appendonly", "no");
      assertThat(warnings(server)).hasSize(2).last().asString().contains("'save 4 1'");
    }
  }
}
