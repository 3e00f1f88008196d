package dev.millrace.bench.sidebyside;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class WorkloadTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "get | GET, 50 clients",
        "SET:c5000:v16k | SET, 5,000 clients, 16 KB",
        "cache:v100:c1:p16 | cache mix, 1 client, pipeline 16, 100 bytes",
        "get:redis-benchmark:tls | GET, 50 clients, TLS, redis-benchmark",
        "get:handshakes:tls | GET, a TLS handshake each"
      })
  void aWorkloadTitleShouldListItsOptionsSuchAsClientCountAndTls(String text, String title) {
    assertThat(Workload.parse(text).title()).isEqualTo(title);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "get:", "get:50", "get:c0", "get:p0", "get:handshakes:c8"})
  void shouldRefuseAWorkloadThatCannotRun(String text) {
    assertThatIllegalArgumentException().isThrownBy(() -> Workload.parse(text));
  }

  @Test
  void shouldRunTheStandardSuiteByDefault() {
    WorkloadOptions none = CommandLine.populateCommand(new WorkloadOptions(), "--keys", "10");
    WorkloadOptions some = CommandLine.populateCommand(new WorkloadOptions(), "--pipelines", "16");

    assertThat(none.workloads()).isEqualTo(Workload.standard()).doesNotHaveDuplicates();
    assertThat(some.workloads())
        .containsExactly(Workload.parse("set:p16"), Workload.parse("get:p16"));
  }
}
