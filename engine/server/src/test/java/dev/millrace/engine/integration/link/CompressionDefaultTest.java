package dev.millrace.engine.integration.link;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which ends of a link need {@code repl-compression}. */
@Tag("slow")
class CompressionDefaultTest {
  private static SimulatedServer start(String value) {
    return value.equals("default")
        ? SimulatedServer.start()
        : SimulatedServer.start("repl-compression " + value);
  }

  @ParameterizedTest
  @CsvSource({"default,zstd,true", "default,default,false", "zstd,default,false", "no,zstd,false"})
  @Simulated
  void aMillraceReplicaDecidesUnlessItsMasterRefuses(
      String ofMaster, String ofReplica, boolean isCompressed) {
    SimulatedServer master = start(ofMaster);
    SimulatedServer replica = start(ofReplica);
    replica.follow(master);
    master.client().text("SET", "k", "v");
    replica.awaitEqual(master);

    assertThat(replica.info("replication").containsKey("master_link_compression"))
        .isEqualTo(isCompressed);
  }

  @ParameterizedTest
  @CsvSource({"default,false", "zstd,true"})
  @Simulated
  void anyOtherReplicaNeedsTheDirectiveOnTheMaster(String ofMaster, boolean isCompressed) {
    SimulatedServer master = start(ofMaster);
    try (RespClient valkey = master.connect()) {
      valkey.text("REPLCONF", "version", "9.2.0", "capa", "eof", "capa", "zstd");
      valkey.send("PSYNC", "?", "-1");
      eventually(() -> master.info("replication").getOrDefault("slave0", "").contains("online"));

      assertThat(master.infoField("replication", "slave0").contains("compression=zstd"))
          .isEqualTo(isCompressed);
    }
  }
}
