package dev.millrace.tools.demo;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.tools.CommandLineRun;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the cluster demo with a small dataset. */
@Timeout(240)
@Tag("server")
@Tag("long")
class ClusterDemoCommandTest {
  @BeforeAll
  static void useAotCache(@TempDir Path directory) throws IOException {
    DemoAotCache.use(directory);
  }

  @Test
  void theDemoShouldLoseNoReplicatedWrite(@TempDir Path parent) {
    CommandLineRun run =
        CommandLineRun.of(
            "cluster-demo",
            "--dataset-mb",
            4,
            "--slots",
            500,
            "--calm-seconds",
            1,
            "--dir",
            parent);
    assertThat(run.err()).isEmpty();
    assertThat(run.status()).as(run.out()).isZero();
    assertThat(run.out())
        .containsPattern("acknowledged by a replica +[1-9][0-9]+\n")
        .containsPattern("of which lost +0\n")
        .contains("PASSED:")
        .doesNotContain("\r");
    assertThat(parent).isEmptyDirectory();
  }

  @Test
  void shouldRejectAnOutOfRangeSlotCount() {
    CommandLineRun run = CommandLineRun.of("cluster-demo", "--slots", 6000);
    assertThat(run.status()).isEqualTo(2);
    assertThat(run.err()).contains("--slots must be between 1 and 5461");
  }
}
