package dev.millrace.tools.combinations;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Program;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.backup.RunningBackup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Sentinels that resolve host names restart and fail over beside a backup, and do not record it.
 */
@Tag("server")
@Timeout(900)
class SentinelsBesideBackupTest {
  @TempDir Path root;
  private final List<ServerProcess> started = new ArrayList<>();

  enum Product {
    REDIS_7,
    REDIS_8,
    VALKEY_9,
    OURS,
    OURS_0_6;

    ProcessBuilder program(Server.Role role, Path file) throws IOException {
      return switch (this) {
        case REDIS_7 -> command(List.of(Program.require("redis-server")), role, file);
        case REDIS_8 -> command(List.of(LaterPeers.REDIS_8.server()), role, file);
        case VALKEY_9 -> command(List.of(LaterPeers.VALKEY_9.server()), role, file);
        case OURS -> command(LiveServer.program(), role, file);
        case OURS_0_6 -> new PreviousRelease("0.6.0").server(role, file);
      };
    }

    private static ProcessBuilder command(List<?> program, Server.Role role, Path file) {
      List<String> words = new ArrayList<>(program.stream().map(Object::toString).toList());
      words.add(file.toString());
      if (role == Server.Role.SENTINEL) {
        words.add("--sentinel");
      }
      return new ProcessBuilder(words);
    }
  }

  private final class Instance {
    final int port = ServerProcess.freePort();
    final Path directory = root.resolve("" + port);
    final Path file = directory.resolve("conf");
    final Path log = directory.resolve("log");
    final ProcessBuilder program;
    ServerProcess process;

    Instance(Product product, Server.Role role, String directives) throws Exception {
      Files.createDirectory(directory);
      Files.writeString(
          file, "bind 127.0.0.1 -::1\nport " + port + "\ndir " + directory + "\n" + directives);
      program = product.program(role, file);
      process = start();
    }

    private ServerProcess start() throws Exception {
      started.add(new ServerProcess(file.toString(), port, program, log));
      started.getLast().awaitReady();
      return started.getLast();
    }

    /** Restarts a Sentinel, and waits until it has read the master's INFO and saved the result. */
    void restart(Instance master) throws Exception {
      process.close();
      process = start();
      await("SENTINEL MASTER main", master.run("INFO").replaceAll("(?s).*run_id:(\\w+).*", "$1"));
      await("SENTINEL FLUSHCONFIG", "OK");
    }

    String run(String command) {
      try (RespClient client = RespClient.connect(port)) {
        return client.text((Object[]) command.split(" ", -1));
      }
    }

    void await(String command, String expected) {
      Waits.until(command, () -> assertThat(run(command)).contains(expected));
    }
  }

  @AfterEach
  void stop() {
    started.forEach(ServerProcess::close);
  }

  @Test
  void aStockSentinelAndOursShouldNotNoticeABackup() throws Exception {
    noSentinelShouldNoticeABackup(Product.REDIS_7, "REDIS_8 OURS");
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource({
    "REDIS_7, REDIS_7 REDIS_7 REDIS_7",
    "REDIS_8, OURS_0_6 OURS_0_6",
    "VALKEY_9, VALKEY_9 OURS_0_6 OURS",
    "OURS, OURS OURS",
    "OURS, REDIS_8 OURS_0_6 OURS",
    "OURS_0_6, REDIS_7 REDIS_8 VALKEY_9",
    "OURS_0_6, OURS_0_6 OURS"
  })
  void noSentinelShouldNoticeABackup(Product servers, String products) throws Exception {
    for (Instance sentinel : restartAndFailOver(servers, products)) {
      assertThat(Files.readAllLines(sentinel.file))
          .filteredOn(line -> line.contains("known-replica"))
          .singleElement()
          .asString()
          .matches(".* \\d{5}");
      assertThat(sentinel.log).content().doesNotContain("Failed to resolve");
    }
  }

  /** Such a master cannot list a backup in a form that both kinds skip. */
  @Tag("long")
  @Test
  void mixedSentinelsOfAnOldMasterShouldBeUnharmed() throws Exception {
    List<Instance> sentinels = restartAndFailOver(Product.OURS_0_6, "REDIS_8 OURS_0_6");
    assertThat(sentinels.getLast().file).content().containsOnlyOnce("known-replica");
  }

  private List<Instance> restartAndFailOver(Product servers, String products) throws Exception {
    String directives = "repl-diskless-sync-delay 0\nreplica-announce-ip localhost\n";
    Instance master = new Instance(servers, Server.Role.NODE, directives);
    Instance replica =
        new Instance(servers, Server.Role.NODE, directives + "replicaof localhost " + master.port);
    replica.await("INFO", "master_link_status:up");
    List<Instance> sentinels = startSentinels(products, master);
    Path directory = root.resolve("backup");
    try (RunningBackup backup = new RunningBackup(sentinels.getFirst().port, directory)) {
      backup.awaitCaughtUp();
      master.run("SET before 1");
      replica.await("GET before", "1");
      for (Instance sentinel : sentinels) {
        sentinel.restart(master);
      }

      master.process.close();
      // Only one of them suspects the master, so the election cannot be split.
      sentinels.getFirst().run("SENTINEL SET main down-after-milliseconds 3000");
      for (Instance sentinel : sentinels) {
        sentinel.await("SENTINEL GET-MASTER-ADDR-BY-NAME main", "" + replica.port);
      }
      replica.run("SET after 1");
      backup.awaitCaughtUp();
      for (Instance sentinel : sentinels) {
        sentinel.restart(replica);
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
      sentinels.add(new Instance(Product.valueOf(product), Server.Role.SENTINEL, directives));
    }
    for (Instance sentinel : sentinels) {
      sentinel.await("SENTINEL MASTER main", "num-other-sentinels, " + (sentinels.size() - 1));
    }
    return sentinels;
  }
}
