package dev.millrace.tools.backup.stock;

import static dev.millrace.tools.EveryType.send;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.plugin.Plugins;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.EveryType;
import dev.millrace.tools.backup.RunningBackup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows and backs up a Redis 8.8 cluster through an atomic slot migration. */
@Tag("server")
class StockSlotImportTest {
  /** Redis sends small values by RESTORE without a checksum, and large ones as commands. */
  private static final String SMALL_VALUES =
      "SET number 1; RPUSH l a 1; SADD s a b; SADD numbers 1 2; ZADD z 1.5 a; HSET h a 1;"
          + "PEXPIREAT h 9000000000000; HSETEX fields PXAT 9000000000000 FIELDS 1 a 1;"
          + "HPEXPIREAT hash 9000000000000 FIELDS 1 f7; GEOADD places 13 52 a; SETBIT bits 99 1;"
          + "XADD x 1 a "
          + "v".repeat(16_378)
          + "; XADD x IDMP p 1 * a b; XGROUP CREATE x g 0;"
          + "XREADGROUP GROUP g c STREAMS x >; XNACK x g FAIL IDS 1 1-0;"
          + "XADD stream IDMP p 1 * a b; XNACK stream group FAIL IDS 1 1-3; XGROUP CREATE empty g 0 MKSTREAM";

  @TempDir Path root;

  private static String[] node(int bus, String more) {
    return ("--cluster-enabled yes --enable-debug-command yes --cluster-port " + bus + more)
        .split(" ");
  }

  private static void awaitReply(Peer node, String command, String part) {
    await()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(
            () -> assertThat(node.client().wire((Object[]) command.split(" "))).contains(part));
  }

  private static Map<String, String> content(Peer node) {
    Map<String, String> content = new TreeMap<>();
    for (Object key : (List<?>) Objects.requireNonNull(node.client().call("KEYS", "*"))) {
      String name = RespClient.render(key);
      String reads =
          switch (node.client().text("TYPE", key)) {
            case "zset" -> "ZRANGE # 0 -1 WITHSCORES";
            case "stream" -> "XRANGE # - +;XINFO GROUPS #";
            default -> "DEBUG DIGEST-VALUE #";
          };
      for (String read : (reads + ";PEXPIRETIME #").replace("#", name).split(";", -1)) {
        content.put(read, node.client().text((Object[]) read.split(" ")));
      }
    }
    return content;
  }

  @Test
  void aReplicaAndABackupShouldHaveEveryImportedKey() throws IOException {
    int bus = ServerProcess.freePort();
    Path backup = root.resolve("backup");
    try (RealRedis source = LaterPeers.REDIS_8.start(node(ServerProcess.freePort(), ""));
        RealRedis target = LaterPeers.REDIS_8.start(node(bus, ""));
        InProcessServer replica =
            InProcessServer.start(
                Files.createDirectory(root.resolve("replica")),
                Plugins.load(),
                node(ServerProcess.freePort(), " --redis-version 8.8"));
        InProcessServer restored = InProcessServer.start("--redis-version", "8.8")) {
      String meet = "CLUSTER MEET 127.0.0.1 " + target.port() + " " + bus;
      send(target, "CLUSTER ADDSLOTS 0");
      send(source, "CLUSTER ADDSLOTSRANGE 1 16383;" + meet);
      send(replica, meet);
      awaitReply(replica, "CLUSTER REPLICATE " + target.client().text("CLUSTER", "MYID"), "+OK");
      List.of(source, target).forEach(master -> awaitReply(master, "CLUSTER INFO", "state:ok"));
      Followers.awaitLink(replica);
      EveryType.writeCore(source);
      send(source, SMALL_VALUES);
      source
          .client()
          .call("FUNCTION", "LOAD", "#!lua name=a\nredis.register_function('f', function() end)");
      Object keys = source.client().call("DBSIZE");

      try (RunningBackup running = new RunningBackup(target.port(), backup)) {
        running.awaitCaughtUp();
        send(target, "CLUSTER MIGRATION IMPORT 2 16383");
        awaitReply(target, "CLUSTER MIGRATION STATUS ALL", "completed");
        awaitReply(source, "DBSIZE", ":0");
        running.awaitCaughtUp();
      }
      Followers.awaitOffset(target, replica);
      CommandLineRun run =
          CommandLineRun.of(
              "restore", backup, "--keys", "*", "--into", EveryType.address(restored));

      assertThat(run.status()).as("%s", run).isZero();
      assertThat(replica.info("commandstats")).containsKey("cmdstat_restore");

      assertThat(replica.client().wire("FUNCTION", "LIST"))
          .isEqualTo(target.client().wire("FUNCTION", "LIST"));
      assertThat(target.client().call("DBSIZE")).isEqualTo(keys);
      send(replica, "READONLY");
      assertThat(content(replica)).containsExactlyInAnyOrderEntriesOf(content(target));
      assertThat(content(restored)).containsExactlyInAnyOrderEntriesOf(content(target));
    }
  }
}
