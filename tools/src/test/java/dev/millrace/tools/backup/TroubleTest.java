package dev.millrace.tools.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.tools.backup.target.Trouble;
import org.junit.jupiter.api.Test;

class TroubleTest {
  @Test
  void shouldNameTheRootCauseOfAnUnexpectedFailure() {
    Throwable root = new IllegalStateException("Shutdown in progress");
    assertThat(Trouble.describe(new ExceptionInInitializerError(root)))
        .endsWith("caused by java.lang.IllegalStateException: Shutdown in progress");
  }
}
