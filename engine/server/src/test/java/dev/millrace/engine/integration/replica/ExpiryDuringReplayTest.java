package dev.millrace.engine.integration.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.ProcessPeer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.Signals;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests servers that apply the replication stream so late that the TTLs in it have already expired.
 *
 * <p>For example, the master gives a key a short TTL, and removes the TTL before the key expires. A
 * server that applies both commands much later must not delete the key in between.
 */
@Tag("long")
@Tag("server")
@Timeout(180)
class ExpiryDuringReplayTest {
  private static final int SOON_MILLIS = 8000;
  private static final int COMMANDS = 6000;
  private static final int KEYS = 100;

  /**
   * Command templates. H and I stand for hash keys, S and T for string keys, and F and G for hash
   * fields.
   */
  private static final List<String> WRITES =
      """
      HSET H F 1 G 2
      HSET H F LONG
      HSETNX H F 3
      HDEL H F
      HPEXPIREAT H SOON FIELDS 2 F G
      HPEXPIREAT H LATER GT FIELDS 1 F
      HPERSIST H FIELDS 2 F G
      HSETEX H PXAT SOON FIELDS 2 F 4 G 5
      HSETEX H FXX KEEPTTL FIELDS 1 F 6
      HGETEX H PXAT SOON FIELDS 1 F
      HGETEX H PXAT LATER FIELDS 1 F
      HGETEX H PERSIST FIELDS 1 F
      HINCRBY H F 7
      HINCRBYFLOAT H F 2
      PEXPIREAT H SOON
      PERSIST H
      COPY H I REPLACE
      RENAME H I
      SET S 1 PXAT SOON
      SET S 2 KEEPTTL
      SET S 3 NX
      INCR S
      GETEX S PXAT SOON
      GETEX S PERSIST
      PEXPIREAT S LATER
      COPY S T REPLACE
      RENAME S T
      """
          .lines()
          .toList();

  @ParameterizedTest
  @EnumSource
  void aReplicaShouldMatchItsMasterEvenIfItLagsLongerThanTheTtls(LaterPeers peer) {
    try (InProcessServer master = InProcessServer.start();
        RealRedis stock = peer.start();
        LiveServer own = LiveServer.start()) {
      List<ProcessPeer> replicas = List.of(stock, own);
      for (ProcessPeer replica : replicas) {
        replica.follow(master.port());
        Followers.awaitLink(replica);
        Signals.freeze(replica.processId());
      }
      long soon = System.currentTimeMillis() + SOON_MILLIS;
      write(master.client(), soon);
      await().atMost(Followers.TIMEOUT).until(() -> System.currentTimeMillis() > soon);
      Map<String, String> expected = data(master);
      assertThat(expected).hasSizeGreaterThan(KEYS);

      for (ProcessPeer replica : replicas) {
        Signals.thaw(replica.processId());
        Followers.awaitOffset(master, replica);
        assertThat(data(replica)).isEqualTo(expected);
      }
      assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(replicas.size());

      master.stop();
      try (RealRedis loaded = peer.startIn(master.directory(), "--appendonly", "yes")) {
        assertThat(data(loaded)).isEqualTo(expected);
      }
    }
  }

  private static void write(RespClient client, long soon) {
    SplittableRandom random = new SplittableRandom(20261226);
    for (int i = 0; i < COMMANDS; i++) {
      String[] args = WRITES.get(random.nextInt(WRITES.size())).split(" ", -1);
      for (int w = 1; w < args.length; w++) {
        args[w] =
            switch (args[w]) {
              case "H", "I" -> "h" + random.nextInt(KEYS);
              case "S", "T" -> "s" + random.nextInt(KEYS);
              case "F" -> "f" + random.nextInt(3);
              case "G" -> "g";
              case "LONG" -> "x".repeat(100);
              case "SOON" -> Long.toString(soon);
              case "LATER" -> Long.toString(soon + 3_600_000);
              default -> args[w];
            };
      }
      client.wire((Object[]) args);
    }
  }

  /** Returns every readable string and hash field, with its expiry times. */
  private static Map<String, String> data(Peer server) {
    RespClient client = server.client();
    Map<String, String> data = new TreeMap<>();
    for (int i = 0; i < KEYS; i++) {
      String string = "s" + i;
      if (client.call("GET", string) != null) {
        data.put(string, client.text("GET", string) + " " + client.text("PEXPIRETIME", string));
      }
      String hash = "h" + i;
      for (String field : List.of("f0", "f1", "f2", "g")) {
        Object value = client.call("HGET", hash, field);
        if (value != null) {
          data.put(
              hash + " " + field,
              String.join(
                  " ",
                  RespClient.render(value),
                  client.text("HPEXPIRETIME", hash, "FIELDS", 1, field),
                  client.text("PEXPIRETIME", hash)));
        }
      }
    }
    return data;
  }
}
