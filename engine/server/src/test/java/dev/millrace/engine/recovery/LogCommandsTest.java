package dev.millrace.engine.recovery;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that a restore or a rollback knows every command that an AOF can contain. */
class LogCommandsTest {
  @Test
  @Simulated
  void everyWriteOfTheServerShouldBeKnownToAReplay() {
    Object writes =
        SimulatedServer.start().client().call("COMMAND", "LIST", "FILTERBY", "ACLCAT", "write");
    try (PastDataset past =
        new PastDataset(new Config(), _ -> _ -> {}, EvictionPolicy.NOEVICTION)) {
      assertThat(((List<?>) requireNonNull(writes)).stream().map(RespClient::render).toList())
          .contains("set", "swapdb")
          .filteredOn(name -> past.commands().find(name.replaceFirst("\\|.*", "")) == null)
          // These are replicated as the writes that they make.
          .containsExactlyInAnyOrder("migrate", "millrace|once");
    }
  }
}
