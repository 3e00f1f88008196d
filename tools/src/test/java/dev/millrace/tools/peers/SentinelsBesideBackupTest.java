package dev.millrace.tools.peers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.backup.RunningBackup;
import dev.millrace.tools.combinations.Server;
import dev.millrace.tools.peers.Instances.Instance;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Sentinels that resolve host names restart and fail over beside a backup. Stock ones record it
 * with port 0.
 */
@Tag("server")
@Timeout(900)
class SentinelsBesideBackupTest {
  @TempDir Path root;
  private Instances instances;

  @BeforeEach
  void prepare() {
    instances = new Instances(root);
  }

  /** Restarts a Sentinel, and waits until it has read the master's INFO and saved the result. */
  private static void restart(Instance sentinel, Instance master) throws Exception {
    sentinel.restart();
    sentinel.await("SENTINEL MASTER main", master.info("run_id"));
    sentinel.await("SENTINEL FLUSHCONFIG", "OK");
  }

  @AfterEach
  void stop() {
    instances.close();
  }

  @Test
  void aStockSentinelAndOursShouldWorkBesideABackup() throws Exception {
    onlyAStockSentinelShouldListABackup(Product.REDIS_7, "REDIS_8 OURS");
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource({
    "REDIS_7, REDIS_7 REDIS_7 REDIS_7",
    "REDIS_8, PREVIOUS PREVIOUS",
    "VALKEY_9, VALKEY_9 PREVIOUS OURS",
    "OURS, OURS OURS",
    "OURS, REDIS_8 PREVIOUS OURS",
    "PREVIOUS, REDIS_7 REDIS_8 VALKEY_9",
    "PREVIOUS, REDIS_8 PREVIOUS OURS"
  })
  void onlyAStockSentinelShouldListABackup(Product servers, String products) throws Exception {
    for (Instance sentinel : restartAndFailOver(servers, products)) {
      assertThat(Files.readAllLines(sentinel.file))
          .filteredOn(line -> line.contains("known-replica"))
          .filteredOn(line -> !(sentinel.product.isStock() && line.matches(".* [\\d.:]+ 0")))
          .singleElement()
          .asString()
          .matches(".* \\d{5}");
      assertThat(sentinel.log).content().doesNotContain("Failed to resolve");
    }
  }

  private List<Instance> restartAndFailOver(Product servers, String products) throws Exception {
    String directives = "repl-diskless-sync-delay 0\nreplica-announce-ip localhost\n";
    Instance master = instances.start(servers, Server.Role.NODE, directives);
    Instance replica =
        instances.start(
            servers, Server.Role.NODE, directives + "replicaof localhost " + master.port);
    replica.await("INFO", "master_link_status:up");
    List<Instance> sentinels = startSentinels(products, master);
    Path directory = root.resolve("backup");
    try (RunningBackup backup = new RunningBackup(sentinels.getFirst().port, directory)) {
      backup.awaitCaughtUp();
      master.run("SET before 1");
      replica.await("GET before", "1");
      for (Instance sentinel : sentinels) {
        restart(sentinel, master);
      }

      master.kill();
      // Only one of them suspects the master, so the election cannot be split.
      sentinels.getFirst().run("SENTINEL SET main down-after-milliseconds 3000");
      for (Instance sentinel : sentinels) {
        sentinel.await("SENTINEL GET-MASTER-ADDR-BY-NAME main", "" + replica.port);
      }
      replica.run("SET after 1");
      backup.awaitCaughtUp();
      for (Instance sentinel : sentinels) {
        restart(sentinel, replica);
      }
    }
    assertThat(CommandLineRun.of("restore", directory, "--keys", "*", "--dry-run").out())
        .contains("db 0  before", "db 0  after");
    return sentinels;
  }

  private List<Instance> startSentinels(String products, Instance master) throws Exception {
    String directives =
        """
        sentinel resolve-hostnames yes
        sentinel announce-ip localhost
        sentinel monitor main localhost %d 1
        sentinel down-after-milliseconds main 600000
        sentinel failover-timeout main 10000
        """
            .formatted(master.port);
    List<Instance> sentinels = new ArrayList<>();
    for (String product : products.split(" ", -1)) {
      sentinels.add(instances.start(Product.valueOf(product), Server.Role.SENTINEL, directives));
    }
    for (Instance sentinel : sentinels) {
      sentinel.await("SENTINEL MASTER main", "num-other-sentinels, " + (sentinels.size() - 1));
    }
    return sentinels;
  }
}
