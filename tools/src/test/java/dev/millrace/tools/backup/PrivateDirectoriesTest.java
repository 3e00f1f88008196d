package dev.millrace.tools.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.tools.CommandLineRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that other users of the machine cannot read an AOF or a copy of it. */
@Tag("server")
@Timeout(180)
class PrivateDirectoriesTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @TempDir Path root;
  private String directoryByUmask;
  private String fileByUmask;

  @BeforeEach
  void findUmask() throws IOException {
    directoryByUmask = mode(Files.createDirectory(root.resolve("directory")));
    fileByUmask = mode(Files.createFile(root.resolve("file")));
  }

  private static String mode(Path path) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
  }

  private void assertPrivate(Path path) throws IOException {
    String byUmask = Files.isDirectory(path) ? directoryByUmask : fileByUmask;
    assertThat(mode(path)).as("%s", path).isEqualTo(byUmask.substring(0, 6) + "---");
  }

  private static List<Path> find(Path directory, String pattern) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.filter(file -> String.valueOf(file.getFileName()).matches(pattern)).toList();
    }
  }

  private static void run(Object... arguments) {
    CommandLineRun run = CommandLineRun.of(arguments);
    assertThat(run.status()).as(run.err()).isZero();
  }

  @Test
  void aNewAofShouldBePrivateAndTheDumpShouldFollowTheUmask() throws IOException {
    try (InProcessServer server = InProcessServer.start(root)) {
      server.client().text("SAVE");

      assertPrivate(server.logDirectory());
      assertThat(mode(server.directory().resolve("dump.rdb"))).isEqualTo(fileByUmask);
    }
  }

  @Test
  void anExistingDirectoryShouldKeepItsMode() throws IOException {
    Path aof = Files.createDirectory(root.resolve("appendonlydir"));
    Files.setPosixFilePermissions(aof, PosixFilePermissions.fromString("rwxr-xr-x"));

    InProcessServer.start(root).close();

    assertThat(mode(aof)).isEqualTo("rwxr-xr-x");
  }

  @Test
  void anAofForReplicasShouldBePrivate() throws IOException {
    try (InProcessServer master = InProcessServer.start(root, "--appendonly", "no");
        RealRedis replica = RealRedis.start()) {
      replica.follow(master.port());
      Path aof = root.resolve("appendonlydir-replicas");
      await().atMost(TIMEOUT).until(() -> Files.exists(aof));

      assertPrivate(aof);
    }
  }

  @Test
  void anImportedAofShouldBePrivate() throws IOException {
    writeStockAof(root);

    try (InProcessServer server = InProcessServer.start(root)) {
      assertPrivate(server.logDirectory());
    }
  }

  @Test
  void anAofThatIsSetAsideInsideALinkedDirectoryShouldBePrivate() throws IOException {
    Path volume = root.resolve("directory");
    Files.createSymbolicLink(root.resolve("appendonlydir"), volume);
    writeStockAof(root);

    InProcessServer.start(root).close();

    assertPrivate(find(volume, "appendonlydir\\.redis-\\d+").getFirst());
  }

  private static void writeStockAof(Path directory) {
    try (RealRedis redis = RealRedis.startIn(directory, "--appendonly", "yes")) {
      redis.client().text("SET", "key", "value");
      redis.stop();
    }
  }

  @Test
  void backupsAndRestoredAofsShouldBePrivate() throws IOException {
    Path created = root.resolve("backups/new");
    Path existing = root.resolve("directory");
    try (InProcessServer server = InProcessServer.start()) {
      server.client().text("SET", "key", "value");
      run("backup", "127.0.0.1:" + server.port(), created, "--once");
      run("backup", "127.0.0.1:" + server.port(), existing, "--once");
    }
    run("restore", created, root.resolve("restored"));

    assertPrivate(created);
    assertThat(mode(existing)).isEqualTo(directoryByUmask);
    assertPrivate(existing.resolve("appendonlydir"));
    // A base is received beside that directory.
    assertPrivate(find(existing.resolve("appendonlydir"), "base-\\d+\\.rdb").getFirst());
    assertPrivate(root.resolve("restored/appendonlydir"));
    assertThat(mode(root.resolve("restored"))).isEqualTo(directoryByUmask);
  }
}
