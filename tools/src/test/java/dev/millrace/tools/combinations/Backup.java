package dev.millrace.tools.combinations;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.LiveServer;
import dev.millrace.tools.Millrace;
import dev.millrace.tools.Replies;
import dev.millrace.tools.Waits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Runs a {@code millrace backup} process and restores from its output. */
final class Backup implements AutoCloseable {
  private static final Pattern END =
      Pattern.compile("(?m)^millrace_backup_end_timestamp_seconds (\\d+)");

  private final Deployment deployment;
  private final Path home;
  private final Path files;
  private @Nullable ServerProcess process;

  Backup(Deployment deployment) throws IOException {
    this.deployment = deployment;
    home = Files.createDirectory(deployment.site.root.resolve("backup"));
    files = home.resolve("files");
  }

  void start() throws IOException {
    Site site = deployment.site;
    String addresses =
        deployment.entryPoints().stream().map(Server::address).collect(Collectors.joining(","));
    List<String> arguments = new ArrayList<>(List.of("backup", addresses, files.toString()));
    arguments.addAll(site.access.backupOptions());
    if (site.plan.kind() == Kind.SENTINEL) {
      Path password = Files.writeString(home.resolve("password"), Server.SENTINEL_PASSWORD);
      arguments.addAll(List.of("--sentinel-password-file", password.toString()));
    }
    process =
        new ServerProcess(
            "backup",
            0,
            site.jvm.program(Server.Role.NODE, Millrace.class, arguments),
            home.resolve("log"));
  }

  /** Waits until the backup covers the current time. */
  void awaitCaughtUp() {
    long second = Instant.now().getEpochSecond();
    Waits.until(
        "the backup has caught up",
        () -> {
          CommandLineRun status = CommandLineRun.of("backup", "status", files, "--prometheus");
          Matcher end = END.matcher(status.out());
          assertThat(status.status() == 0 && end.find()).as("%s", status).isTrue();
          assertThat(Long.parseLong(end.group(1))).isGreaterThan(second);
        });
  }

  /** Restores the dataset as of the end of {@code second} and returns it. */
  Map<String, String> restore(long second, int scratchPort) {
    try (RespClient scratch = RespClient.connect(scratchPort)) {
      scratch.text("FLUSHDB");
      succeed("restore", files, "--to", "@" + second, "--into", "127.0.0.1:" + scratchPort);
      return Replies.dataset(scratch);
    }
  }

  void assertRefusesAnotherDeployment() throws Exception {
    String isCluster = deployment.site.plan.kind().isCluster() ? "yes" : "no";
    try (LiveServer other =
        new LiveServer(
            Files.createTempDirectory(home, "other"),
            "--cluster-enabled",
            isCluster,
            "--cluster-port",
            "" + ServerProcess.freePort())) {
      CommandLineRun run =
          CommandLineRun.of("backup", "127.0.0.1:" + other.port(), files, "--once");
      assertThat(run.status()).isOne();
      assertThat(run.err()).contains("is the backup of the deployment");
    }
  }

  void restoreLatestInto(Path volume) {
    succeed("restore", files, volume);
  }

  private static void succeed(Object... arguments) {
    CommandLineRun run = CommandLineRun.of(arguments);
    assertThat(run.status()).as("%s: %s", List.of(arguments), run).isZero();
  }

  /** Kills the process. */
  @Override
  public void close() {
    if (process != null) {
      process.close();
    }
  }
}
