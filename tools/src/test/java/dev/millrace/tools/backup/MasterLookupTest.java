package dev.millrace.tools.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.LiveServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.params.FailoverParams;

/** How a backup finds its master: at startup, and after a failover. */
@Tag("server")
@Timeout(120)
class MasterLookupTest {
  @TempDir Path root;

  @Test
  void onlyAContinuousBackupShouldWaitForAMasterToAppear() throws Exception {
    Path backup = root.resolve("backup");
    try (LiveServer node =
        new LiveServer(root, "--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0")) {
      assertThat(CommandLineRun.of("backup", "127.0.0.1:" + node.port(), backup, "--once").err())
          .contains("knows no master");
      node.client().configResetStat();

      try (RunningBackup running = new RunningBackup(node.port(), backup)) {
        await()
            .atMost(Duration.ofSeconds(60))
            .until(() -> node.client().info("commandstats").contains("cluster|nodes"));
        node.client().clusterAddSlotsRange(0, 16383);

        running.awaitCaughtUp();
      }
    }
  }

  @Test
  void theBackupShouldConnectToTheNewMasterAfterAPlannedFailover() throws Exception {
    Path backup = root.resolve("backup");
    try (LiveServer former =
            new LiveServer(
                Files.createDirectory(root.resolve("former")), "--repl-diskless-sync-delay", "0");
        LiveServer next =
            new LiveServer(
                Files.createDirectory(root.resolve("next")),
                "--replicaof",
                "127.0.0.1",
                "" + former.port());
        RunningBackup running = new RunningBackup(former.port(), backup)) {
      await()
          .atMost(Duration.ofSeconds(60))
          .until(() ->
              former
                  .client()
                  .info("replication")
                  .contains("port=" + next.port() + ",state=online"));
      running.awaitCaughtUp();

      former.client().failover(FailoverParams.failoverParams().to("127.0.0.1", next.port()));

      await()
          .atMost(Duration.ofSeconds(60))
          .until(() -> next.client().info("replication").contains("port=0,state=online"));
      running.awaitCaughtUp();
    }
  }
}
