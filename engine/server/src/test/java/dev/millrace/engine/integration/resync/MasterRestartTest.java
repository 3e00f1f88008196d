package dev.millrace.engine.integration.resync;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.Signals;
import dev.millrace.engine.testing.Traffic;
import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests which replicas may partially resync after a master restarts from its AOF or a backup. */
@Timeout(120)
@Tag("server")
class MasterRestartTest {
  private static final String[] REPLICAOF_ARGS = {
    "--replicaof", "127.0.0.1 " + ServerProcess.freePort()
  };

  @TempDir private Path parent = Path.of("");

  private InProcessServer start(String name, String... arguments) throws IOException {
    return InProcessServer.start(Files.createDirectories(parent.resolve(name)), arguments);
  }

  /**
   * Starts the master. It always uses the same port, which the replicas get from {@link
   * #REPLICAOF_ARGS}.
   */
  private InProcessServer master() throws IOException {
    return start("master", "--port", REPLICAOF_ARGS[1].split(" ")[1]);
  }

  private static RealRedis stock() {
    return RealRedis.start("--enable-debug-command", "yes", REPLICAOF_ARGS[0], REPLICAOF_ARGS[1]);
  }

  @Test
  @Tag("long")
  void l5_aReplicaShouldPartiallyResyncAfterMissingSeveralCleanRestarts() throws IOException {
    try (RealRedis stock = stock()) {
      try (InProcessServer master = master();
          InProcessServer away = start("away", REPLICAOF_ARGS)) {
        master.client().text("SET", "k", "0");
        Followers.awaitEqual(master, stock, away);
      }
      for (int start = 1; start <= 3; start++) {
        try (InProcessServer master = master()) {
          Followers.awaitLink(stock);
          master.client().text("SET", "k", Integer.toString(start));
          Followers.awaitEqual(master, stock);
          assertThat(master.infoNumber("stats", "sync_full")).isZero();
          assertThat(master.infoNumber("stats", "sync_partial_ok")).isEqualTo(1);
        }
      }
      try (InProcessServer master = master();
          InProcessServer away = start("away", REPLICAOF_ARGS)) {
        Followers.awaitEqual(master, stock, away);
        assertThat(master.infoNumber("stats", "sync_full")).isZero();
      }
    }
  }

  @Test
  void l5_aMasterRestoredFromBackupShouldRefusePsyncFromNewerReplicas() throws IOException {
    Path log = parent.resolve("master").resolve("appendonlydir");
    Path backup = parent.resolve("backup");
    try (RealRedis stock = stock()) {
      try (InProcessServer master = master()) {
        Traffic.set(master.port(), "key", 20, 10, 2000);
        Followers.awaitEqual(master, stock);
      }
      copy(log, backup);
      try (InProcessServer master = master();
          InProcessServer ours = start("ours", REPLICAOF_ARGS)) {
        Traffic.set(master.port(), "key", 20, 20, 2000);
        Followers.awaitEqual(master, stock, ours);
        Signals.freeze(stock.processId());
      }
      delete(log);
      copy(backup, log);
      try (InProcessServer master = master()) {
        // Write until the restored master's offset exceeds the offsets of the replicas. The master
        // then cannot reject their PSYNC just because the offset is too high.
        Traffic.set(master.port(), "other", 20, 20, 20_000);
        Signals.thaw(stock.processId());
        try (InProcessServer ours = start("ours", REPLICAOF_ARGS)) {
          Followers.awaitEqual(master, stock, ours);
          assertThat(master.infoNumber("stats", "sync_partial_ok")).isZero();
        }
      }
    }
  }

  @Test
  void l5_aRejoiningReplicaShouldDiscardWritesItAcceptedWhileStandalone() throws IOException {
    try (InProcessServer master = master()) {
      try (InProcessServer replica = start("replica", REPLICAOF_ARGS)) {
        master.client().text("SET", "k", "v");
        Followers.awaitEqual(master, replica);
      }
      try (InProcessServer alone = start("replica")) {
        alone.client().text("SET", "k", "w");
      }
      master.client().text("SET", "k", "x");
      master.client().text("SET", "more", "than there");
      try (InProcessServer replica = start("replica", REPLICAOF_ARGS)) {
        Followers.awaitEqual(master, replica);
      }
    }
  }

  @Test
  void aPublishOnAFormerMasterShouldNotForceAFullSync() throws IOException {
    try (RealRedis promoted = stock()) {
      try (InProcessServer master = master()) {
        master.client().text("SET", "k", "v");
        master.client().text("PUBLISH", "__sentinel__:hello", "to both");
        Followers.awaitEqual(master, promoted);
      }
      promoted.client().text("REPLICAOF", "NO", "ONE");
      promoted.client().text("SET", "k", "w");
      try (InProcessServer old = master()) {
        old.client().text("PUBLISH", "__sentinel__:hello", "to the old one");
        old.client().text("REPLICAOF", "127.0.0.1", Integer.toString(promoted.port()));
        Followers.awaitEqual(promoted, old);
        assertThat(promoted.infoNumber("stats", "sync_full")).isZero();
        assertThat(promoted.infoNumber("stats", "sync_partial_ok")).isEqualTo(1);
      }
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> all = Files.walk(from)) {
      for (Path each : all.toList()) {
        Files.copy(each, to.resolve(from.relativize(each)));
      }
    }
  }

  private static void delete(Path root) throws IOException {
    List<Path> all;
    try (Stream<Path> walk = Files.walk(root)) {
      all = walk.sorted(Comparator.reverseOrder()).toList();
    }
    for (Path each : all) {
      Files.delete(each);
    }
  }
}
