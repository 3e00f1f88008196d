package dev.millrace.engine.integration.failover;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.client.RequestWriter;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.ScriptedMaster;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A stock master's FAILOVER must not make a master of a relay that lacks some of its data. */
@Timeout(120)
@Tag("server")
class RelayFailoverTest {
  private static final String ID = "a".repeat(40);

  @ParameterizedTest
  @CsvSource({
    "0, VADD v VALUES 1 1 e, true",
    "100, VADD v VALUES 1 1 e, true",
    "0, SET k v, false"
  })
  void onlyAReplicaThatHasSkippedDataShouldRefuse(String priority, String write, boolean refuses) {
    byte[] stream = RequestWriter.encode(ISO_8859_1, List.of(write.split(" ", -1)));
    try (ScriptedMaster master =
            ScriptedMaster.start(link -> {
              link.handshake();
              link.send("+FULLRESYNC " + ID + " 0\r\n");
              link.sendDataset(("REDIS0010\377" + "\0".repeat(8)).getBytes(ISO_8859_1));
              link.send(stream);
              link.readUntilClosed();
            });
        InProcessServer relay =
            InProcessServer.start(
                "--skip-unsupported-types", "yes", "--replica-priority", priority)) {
      relay.follow(master.port());
      await()
          .atMost(Duration.ofSeconds(60))
          .pollInSameThread()
          .until(() -> relay.offset() == stream.length);

      RespClient formerMaster = relay.connect();
      formerMaster.send("PSYNC", ID, Integer.toString(stream.length + 1), "FAILOVER");
      if (refuses) {
        assertThat(formerMaster.nextLine()).startsWith("-ERR").contains("REPLICAOF NO ONE");
        assertThat(roleOf(relay)).isEqualTo("slave");
        relay.client().text("REPLICAOF", "NO", "ONE");
      }
      await()
          .atMost(Duration.ofSeconds(60))
          .pollInSameThread()
          .until(() -> roleOf(relay).equals("master"));
    }
  }

  private static String roleOf(InProcessServer server) {
    return server.infoField("replication", "role");
  }
}
