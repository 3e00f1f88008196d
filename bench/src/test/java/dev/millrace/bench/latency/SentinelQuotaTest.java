package dev.millrace.bench.latency;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.bench.ScriptRun;
import dev.millrace.bench.servers.Contender;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import picocli.CommandLine.ExitCode;

/** A smoke test with a generous quota. The measured times are meaningless. */
@Tag("server")
@Tag("long")
@Isolated("Checks the child processes of the whole JVM")
class SentinelQuotaTest {
  @Test
  void shouldMeasureAFailoverOrReportWhyItCannotSetAQuota() {
    List<ProcessHandle> before = ProcessHandle.current().children().toList();
    Contender checkout = Contender.millrace(Path.of("..", "millrace"));

    ScriptRun run = ScriptRun.of(checkout, "sentinel-quota --millicores 1000 --idle-seconds 0.5");

    if (run.status() == ExitCode.OK) {
      assertThat(run.report()).contains("1000 millicores", "time to start", "first failover");
    } else {
      assertThat(run.progress()).contains("cannot create a cgroup");
    }
    assertThat(ProcessHandle.current().children()).isSubsetOf(before);
  }
}
