package dev.millrace.engine.integration.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.Traffic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests many replicas that resync from one master's AOF at the same time. The master has fewer
 * transfer threads than replicas.
 */
@Timeout(180)
@Tag("server")
class ConcurrentTransfersTest {
  private static final int REPLICAS = 21;
  private static final int MISSED_BYTES = 12 << 20;
  private static final int RECEIVE_BUFFER_BYTES = 32 << 10;
  private static final int PIECE_BYTES = 64 << 10;

  /**
   * Connects as a replica and starts a partial resync. The replication stream stays unread until
   * the caller reads it.
   */
  private static RespClient startResync(int port, String id) {
    // Use a small receive buffer, so that the master's transfer blocks until the test starts
    // reading.
    RespClient replica = RespClient.connect(port, RECEIVE_BUFFER_BYTES);
    assertThat(replica.text("REPLCONF", "capa", "psync2")).isEqualTo("OK");
    replica.send("PSYNC", id, "1");
    assertThat(replica.nextLine()).isEqualTo("+CONTINUE " + id);
    return replica;
  }

  /** Reads the given number of stream bytes and returns their checksum. */
  private static long read(RespClient replica, long bytes) {
    CRC32C crc = new CRC32C();
    for (long left = bytes; left > 0; ) {
      byte[] piece = replica.readBytes((int) Math.min(left, PIECE_BYTES));
      crc.update(piece);
      left -= piece.length;
    }
    return crc.getValue();
  }

  @Test
  void replicasThatDoNotReadShouldKeepNoOtherWaiting() {
    List<RespClient> replicas = new ArrayList<>();
    try (InProcessServer master =
        InProcessServer.start(
            "--repl-backlog-size", "256kb", "--auto-aof-rewrite-percentage", "0")) {
      Traffic.set(master.port(), "missed", 2000, 1000, MISSED_BYTES);
      long end = master.offset();
      await().until(() -> master.infoNumber("replication", "log_written_offset") >= end);
      String id = master.infoField("replication", "master_replid");
      try {
        for (int i = 0; i < REPLICAS; i++) {
          replicas.add(startResync(master.port(), id));
        }
        await()
            .atMost(Duration.ofSeconds(30))
            .until(() -> replicas.stream().allMatch(RespClient::hasInput));
        assertThat(master.client().text("SET", "meanwhile", "v")).isEqualTo("OK");
        assertThat(master.infoNumber("replication", "connected_slaves")).isEqualTo(REPLICAS);
        List<Long> sums = replicas.reversed().stream().map(replica -> read(replica, end)).toList();
        assertThat(sums.stream().distinct().count()).isEqualTo(1);
        assertThat(master.infoNumber("stats", "sync_partial_ok")).isEqualTo(REPLICAS);
        assertThat(master.infoNumber("stats", "sync_full")).isZero();
        await()
            .atMost(Duration.ofSeconds(30))
            .until(() ->
                master.infoNumber("replication", "repl_transfers") == REPLICAS
                    && !master.info("replication").toString().contains("source=log"));
      } finally {
        replicas.forEach(RespClient::close);
      }
    }
  }
}
