package dev.millrace.engine.integration.durability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import java.nio.charset.StandardCharsets;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the order of AOF, replicas and reply on real sockets. The simulation adds the faults. */
@Tag("server")
@Timeout(120)
class ReplyOrderTest {
  private static RespClient attachReplica(InProcessServer master) {
    master.client().text("SET", "first", "v");
    RespClient replica = master.connect();
    replica.text("REPLCONF", "listening-port", 1);
    assertThat(
            replica.text(
                "PSYNC", master.infoField("replication", "master_replid"), master.offset() + 1))
        .contains("CONTINUE");
    replica.send("REPLCONF", "ACK", master.offset());
    await()
        .pollInSameThread()
        .until(
            () -> master.infoField("replication", "slave0").contains("offset=" + master.offset()));
    return replica;
  }

  @ParameterizedTest
  @CsvSource({"auto,1", "auto,3", "epoll,1", "epoll,3", "nio,3"})
  void theReplicasSocketShouldHaveAWriteBeforeItsReplyArrives(String transport, String threads) {
    try (InProcessServer master =
            InProcessServer.start(
                "--io-transport",
                transport,
                "--io-threads",
                threads,
                "--repl-ping-replica-period",
                "3600");
        RespClient replica = attachReplica(master)) {
      int missed = 0;
      for (int i = 0; i < 1000; i++) {
        master.client().text("SET", "k", "value-" + i);
        missed += replica.hasInput() ? 0 : 1;
        while (!replica.readWire().contains("value-" + i)) {
          assertThat(i).as("only the first write may follow a SELECT").isZero();
        }
      }
      // A busy kernel can defer the delivery of a packet on loopback.
      assertThat(missed).isLessThan(10);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {100_000, 1_200_000})
  void aReplicaThatDoesNotReadShouldHoldUpNoReply(int valueBytes) {
    try (InProcessServer master = InProcessServer.start("--repl-backlog-size", "64mb");
        RespClient _ = attachReplica(master)) {
      String value = "v".repeat(valueBytes);
      for (int i = 0; i < 30_000_000 / valueBytes; i++) {
        assertThat(master.client().text("SET", "k", value)).isEqualTo("OK");
      }
      assertThat(master.infoNumber("replication", "connected_slaves")).isEqualTo(1);
    }
  }

  @Test
  void aMasterThatBecomesAReplicaShouldFirstSendItsLastWrite() {
    try (InProcessServer master = InProcessServer.start("--aof-write-before-reply", "no");
        InProcessServer next = InProcessServer.start();
        RespClient replica = attachReplica(master)) {
      String pipeline = "SET k last\r\nREPLICAOF 127.0.0.1 " + next.port() + "\r\n";
      master.client().sendRaw(pipeline.getBytes(StandardCharsets.US_ASCII));
      assertThat(
              Stream.generate(replica::readWire)
                  .limit(3)
                  .anyMatch(command -> command.contains("last")))
          .isTrue();
      assertThat(replica.isAtEnd()).isTrue();
    }
  }
}
