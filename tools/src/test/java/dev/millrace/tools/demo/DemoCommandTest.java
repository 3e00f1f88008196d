package dev.millrace.tools.demo;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.tools.CommandLineRun;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Runs the demo with a small dataset. */
@Timeout(300)
@Tag("server")
class DemoCommandTest {
  @BeforeAll
  static void useAotCache(@TempDir Path directory) throws IOException {
    DemoAotCache.use(directory);
  }

  @Test
  void aStockReplicaShouldCatchUpFromTheAofWithoutAFullSync(@TempDir Path parent) {
    CommandLineRun run =
        CommandLineRun.of(
            "demo",
            "--redis-server",
            "redis-server",
            "--dataset-mb",
            3,
            "--missed-mb",
            6,
            "--segment-mb",
            1,
            "--calm-seconds",
            1,
            "--dir",
            parent);
    assertThat(run.err()).isEmpty();
    assertThat(run.status()).as(run.out()).isZero();
    assertThat(number(run, "bytes from the AOF")).isGreaterThan(5_000_000);
    assertThat(number(run, "full syncs")).isZero();
    assertThat(number(run, "partial resyncs")).isEqualTo(1);
    assertThat(run.out())
        .containsPattern("DEBUG DIGEST, master    ([0-9a-f]{40})\n.*replica   \\1   equal")
        .contains("repl-transfer-max-rate 0 (none)")
        .contains(", unpatched")
        .contains("partial resync from the AOF")
        .contains("PASSED:")
        .doesNotContain("\r");
    assertThat(parent).isEmptyDirectory();
  }

  private static double number(CommandLineRun run, String figure) {
    Matcher line = Pattern.compile(" " + figure + " +([0-9,.]+) ").matcher(run.out());
    assertThat(line.find()).as("%s in: %s", figure, run.out()).isTrue();
    return Double.parseDouble(line.group(1).replace(",", ""));
  }

  @Test
  @Tag("long")
  void shouldUseAMillraceReplicaByDefault(@TempDir Path parent) {
    StringWriter output = new StringWriter();
    DemoCommand demo = new DemoCommand(new PrintWriter(output, true), false);
    int status =
        new CommandLine(demo)
            .execute(
                "--dataset-mb", "3",
                "--missed-mb", "6",
                "--segment-mb", "1",
                "--calm-seconds", "1",
                "--transfer-rate-mb", "0",
                "--dir", parent.toString());
    assertThat(status).as(output.toString()).isZero();
    assertThat(output.toString())
        .contains("replica  Millrace\n")
        .contains("repl-transfer-max-rate 0 (none)")
        .containsPattern("DEBUG DIGEST, master    ([0-9a-f]{40})\n.*replica   \\1   equal")
        .contains("PASSED:");
    assertThat(parent).isEmptyDirectory();
  }

  @Test
  @Tag("long")
  void theReplicaResumesAtItsOffsetHoweverMuchItHasMissed(@TempDir Path parent) {
    String far = "demo --dataset-mb 3 --missed-mb 70 --calm-seconds 1 --dir ";
    CommandLineRun run = CommandLineRun.of((Object[]) (far + parent).split(" ", -1));

    assertThat(run.status()).as(run.out() + run.err()).isZero();
    assertThat(run.out()).contains("(IN_LOG)", "PASSED: the replica resumed at its offset");
  }

  @Test
  void withTheBaseFirstTheReplicaIsCurrentAndThenFetchesItsHistory(@TempDir Path parent) {
    String far = "demo --base-first --dataset-mb 3 --missed-mb 70 --calm-seconds 1 --dir ";
    CommandLineRun run = CommandLineRun.of((Object[]) (far + parent).split(" ", -1));

    assertThat(run.status()).as(run.out() + run.err()).isZero();
    assertThat(run.out())
        .containsSubsequence("is current after", "0.0 MB left", "with the base first", "PASSED:");
    assertThat(number(run, "bytes from the AOF")).isGreaterThan(69_000_000);
    assertThat(parent).isEmptyDirectory();
  }

  @Test
  void theBaseFirstNeedsAMillraceReplicaAndALongOutage() {
    assertThat(CommandLineRun.of("demo", "--base-first", "--relay").err())
        .contains("--base-first and --relay exclude each other");
    assertThat(CommandLineRun.of("demo", "--base-first", "--missed-mb", 100).err())
        .contains("needs a --missed-mb of at least 150");
  }

  @Test
  @Tag("long")
  void theReportedRatesShouldFollowTheTransferLimit(@TempDir Path parent) {
    String limited =
        "demo --transfer-rate-mb 4 --write-rate 100 --dataset-mb 1 --missed-mb 6"
            + " --calm-seconds 1 --dir ";
    CommandLineRun run = CommandLineRun.of((Object[]) (limited + parent).split(" ", -1));

    assertThat(run.status()).as(run.out()).isZero();
    assertThat(run.out()).contains("replica  Millrace\n");
    // The demo writes at half the limit, and the backlog's last megabyte is sent without a limit.
    assertThat(number(run, "master wrote at")).isBetween(0.5, 2.2);
    assertThat(number(run, "replica caught up at")).isBetween(1.0, 8.0);
  }

  @Test
  @Tag("long")
  void shouldReportTheBytesSentOverACompressedLink(@TempDir Path parent) {
    String small =
        "demo --compress --dataset-mb 3 --missed-mb 6 --segment-mb 1 --calm-seconds 1 --dir ";
    CommandLineRun run = CommandLineRun.of((Object[]) (small + parent).split(" ", -1));

    assertThat(run.status()).as(run.out()).isZero();
    assertThat(number(run, "bytes after compression"))
        .isBetween(1.0, number(run, "bytes from the AOF") / 2);
  }

  @Test
  @Tag("long")
  void shouldLeaveNothingBehindWhenTheReplicaDoesNotStart(@TempDir Path parent, @TempDir Path bin)
      throws IOException {
    Path broken =
        Files.writeString(
            bin.resolve("redis-server"),
            """
            #!/bin/sh
            [ "$1" = --version ] && echo "Redis server v=7.0.99 sha=0" && exit 0
            echo "no replica today"
            exit 1
            """);
    assertThat(broken.toFile().setExecutable(true)).isTrue();
    CommandLineRun run =
        CommandLineRun.of("demo", "--dataset-mb", 1, "--redis-server", broken, "--dir", parent);
    assertThat(run.status()).isEqualTo(1);
    assertThat(run.err()).contains("the replica did not start").contains("no replica today");
    assertThat(run.out()).contains("redis-server 7.0.99").contains("Last output of the master");
    assertThat(parent).isEmptyDirectory();
  }

  @Test
  @Tag("long")
  void shouldRejectInvalidOptionsAndInsufficientSpace(@TempDir Path parent) {
    CommandLineRun run = CommandLineRun.of("demo", "--redis-server", "/bin/true", "--dir", parent);
    assertThat(run.status()).isEqualTo(1);
    assertThat(run.err()).contains("/bin/true is not a redis-server");
    assertThat(CommandLineRun.of("demo", "--missed-mb", 0).status()).isEqualTo(2);
    CommandLineRun tooBig =
        CommandLineRun.of("demo", "--dataset-mb", 2_000_000_000, "--dir", parent);
    assertThat(tooBig.status()).isEqualTo(1);
    assertThat(tooBig.err()).contains("MB free, but the demo needs");
  }

  @Test
  void aStockReplicaOfAStockMasterShouldCatchUpFromARelay(@TempDir Path parent) {
    String relay = "demo --relay --dataset-mb 3 --missed-mb 6 --calm-seconds 1 --dir ";
    CommandLineRun run = CommandLineRun.of((Object[]) (relay + parent).split(" ", -1));

    assertThat(run.status()).as(run.out() + run.err()).isZero();
    assertThat(run.out()).contains("redis-server as the master", "redis-server as the relay's");
    assertThat(number(run, "bytes from the AOF")).isGreaterThan(5_000_000);
  }
}
