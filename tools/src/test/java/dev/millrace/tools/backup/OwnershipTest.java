package dev.millrace.tools.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.LiveServer;
import dev.millrace.tools.aof.BackupOwner;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.Timeline;
import dev.millrace.tools.store.FakeS3;
import dev.millrace.tools.store.MemoryStore;
import dev.millrace.tools.store.ObjectStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests which deployment may write to an existing backup. Each test runs on a directory and on a
 * bucket.
 */
@Timeout(180)
@Tag("server")
@ParameterizedClass
@ValueSource(booleans = {false, true})
class OwnershipTest {
  @TempDir Path root;

  private final boolean inBucket;
  private final MemoryStore store = new MemoryStore();
  private final FakeS3 s3 = new FakeS3(store);

  OwnershipTest(boolean inBucket) throws IOException {
    this.inBucket = inBucket;
  }

  @AfterEach
  void close() throws IOException {
    s3.close();
  }

  private String where() {
    return inBucket ? "s3://backups" : root.resolve("backup").toString();
  }

  private CommandLineRun run(Object... arguments) {
    return CommandLineRun.of(Stream.concat(Stream.of(arguments), s3.options().stream()).toArray());
  }

  private CommandLineRun backUp(LiveServer server, String... options) {
    return run(
        Stream.concat(
                Stream.of("backup", "127.0.0.1:" + server.port(), where(), "--once"),
                Stream.of(options))
            .toArray());
  }

  private String accepted(LiveServer server, String... options) {
    CommandLineRun run = backUp(server, options);
    assertThat(run.status()).as("%s", run).isZero();
    return run.out();
  }

  private String restoredKeys() {
    return run("restore", where(), "--dry-run").out();
  }

  /** Starts a server that contains a key called {@code name}. */
  private LiveServer start(String name, String... directives) throws Exception {
    LiveServer server = new LiveServer(Files.createDirectories(root.resolve(name)), directives);
    server.client().configSet("repl-diskless-sync-delay", "0");
    server.client().set(name, "1");
    return server;
  }

  @Test
  void takingOverAnotherDeploymentsBackupShouldRequireTheReplaceOption() throws Exception {
    try (LiveServer production = start("production");
        LiveServer staging = start("staging")) {
      accepted(production);
      assertThat(backUp(staging).err())
          .contains("--replace-deployment 127.0.0.1:" + production.port());
      accepted(production, "--deployment", "prod");
      assertThat(backUp(staging, "--deployment", "test", "--replace-deployment", "other").err())
          .contains("the deployment prod, not of test");
      assertThat(restoredKeys()).contains("db 0  production").doesNotContain("replaced");

      accepted(staging, "--deployment", "test", "--replace-deployment", "prod");
      assertThat(restoredKeys()).contains("db 0  staging", "replaced the data");
      assertThat(run("backup", "status", where()).out()).contains("owner   test");
      assertThat(backUp(production, "--deployment", "prod").status()).isOne();
    }
  }

  @Test
  void oldDataShouldStayRestorableAfterTheServerRestartsEmpty() throws Exception {
    String port;
    try (LiveServer before = start("before")) {
      port = Integer.toString(before.port());
      accepted(before);
    }
    try (LiveServer after = start("after", "--port", port)) {
      accepted(after);
    }
    String former = restoredKeys().replaceAll("(?s).*restore from (\\S+).*", "$1");
    assertThat(run("backup", "status", where()).out()).contains("restore from " + former);
    assertThat(run("restore", former, "--dry-run").out()).contains("db 0  before");
  }

  @Test
  void shouldContinueABackupAfterAnAddressChange() throws Exception {
    for (int move = 0; move < 2; move++) {
      try (LiveServer server = start("moving")) {
        assertThat(accepted(server, "--deployment=" + (move == 0 ? "" : "prod")))
            .doesNotContain("warning");
      }
    }
    assertThat(run("restore", where(), root.resolve("restored")).status()).isZero();
    try (LiveServer restored = start("restored")) {
      accepted(restored, "--deployment", "prod");
    }
    assertThat(restoredKeys()).contains("db 0  moving", "db 0  restored");
  }

  @Test
  void aRunningServerShouldKeepItsBackupFromACloneOfItsVolume() throws Exception {
    try (LiveServer original = start("production")) {
      accepted(original);
    }
    copy(root.resolve("production"), root.resolve("staging"));
    try (LiveServer production = start("production");
        LiveServer staging = start("staging")) {
      accepted(production);
      String owner = "the deployment 127.0.0.1:" + production.port();
      assertThat(backUp(staging).err()).contains(owner);
      production.client().configSet("requirepass", "another");
      assertThat(backUp(staging, "--deployment", "test").err()).contains(owner);
      production.client().configSet("requirepass", "");
      assertThat(restoredKeys()).doesNotContain("db 0  staging");

      staging.client().replicaof("127.0.0.1", production.port());
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> staging.client().info("replication").contains("master_link_status:up"));
      accepted(staging);
      accepted(production);
    }
  }

  @Test
  void theFormerWritersServerShouldGetThePasswordOnlyIfOurServerNamesIt() throws Exception {
    try (LiveServer production = start("production");
        LiveServer staging = start("staging")) {
      production.client().configSet("requirepass", "secret");
      staging.client().configSet("requirepass", "secret");
      accepted(production, "--password", "secret");
      production.client().configResetStat();
      assertThat(backUp(staging, "--password", "secret").err()).contains("--replace-deployment");
      assertThat(production.client().info("commandstats")).doesNotContain("cmdstat_auth");

      staging.client().configSet("masterauth", "secret");
      staging.client().replicaof("127.0.0.1", production.port());
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> staging.client().info("replication").contains("master_link_status:up"));
      accepted(staging, "--password", "secret");
      accepted(production, "--password", "secret");
    }
  }

  @Test
  void aServerShouldReclaimItsLegacyBackupFromAnotherDeployment() throws Exception {
    Path fixture = Path.of("src/test/resources/backup-0.2.0");
    copy(fixture.resolve("server"), root.resolve("production"));
    copy(fixture.resolve(inBucket ? "bucket" : "directory"), inBucket ? null : Path.of(where()));
    assertThat(restoredKeys()).contains("db 0  old");
    try (LiveServer production = start("production", "--appendonly", "no");
        LiveServer staging = start("staging")) {
      assertThat(accepted(production)).doesNotContain("copying", "warning");
      assertThat(restoredKeys()).contains("db 0  old", "db 0  production");

      store.delete(BackupOwner.FILE);
      Files.deleteIfExists(root.resolve("backup").resolve(BackupOwner.FILE));
      assertThat(accepted(staging, "--deployment", "test")).contains("warning");
      assertThat(accepted(production, "--deployment", "prod")).contains("prod instead of test");
      assertThat(backUp(staging, "--deployment", "test").status()).isOne();
    }
  }

  /** Copies a directory tree to {@code target}, or into the bucket if {@code target} is null. */
  private void copy(Path source, @Nullable Path target) throws IOException {
    try (Stream<Path> files = Files.walk(source)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Path name = source.relativize(file);
        if (target == null) {
          store.put(name.toString(), Files.readAllBytes(file), ObjectStore.Condition.NONE);
        } else {
          Files.createDirectories(target.resolve(name).getParent());
          Files.copy(file, target.resolve(name));
        }
      }
    }
  }

  @Test
  void statusShouldReportAnUnreadableBaseSnapshot() throws Exception {
    try (LiveServer server = start("server")) {
      accepted(server);
    }
    assertThat(run("backup", "status", where()).status()).isZero();
    if (inBucket) {
      s3.listAs("GLACIER");
    } else {
      Branch branch = Timeline.of(Path.of(where())).newest();
      Files.writeString(branch.fileOf(branch.bases().getFirst()), "REDIS");
    }
    assertThat(run("backup", "status", where()).out())
        .contains(
            "status  incomplete", inBucket ? "archive storage class" : "does not have the size");
  }

  @Test
  void evenAnEmptyBackupShouldRejectWritesFromAnotherDeployment() throws Exception {
    try (LiveServer server = start("server")) {
      server.client().aclSetUser("default", "-psync");
      assertThat(backUp(server, "--deployment", "prod").err()).contains("NOPERM");
      assertThat(backUp(server, "--deployment", "test").err()).contains("the deployment prod");
    }
  }

  @Test
  void aFullRestoreShouldReportOmittedFunctionLibraries() throws Exception {
    try (LiveServer server = start("server")) {
      server.client().functionLoad("#!lua name=l\nredis.register_function('f', function() end)");
      accepted(server);
      server.client().flushAll();
      String address = "127.0.0.1:" + server.port();

      CommandLineRun whole = run("restore", where(), "--into", address);

      assertThat(whole.status()).isOne();
      assertThat(whole.err()).contains("not the function libraries");
      assertThat(server.client().get("server")).isEqualTo("1");
      assertThat(run("restore", where(), "--into", address, "--keys", "*").status()).isZero();
    }
  }
}
