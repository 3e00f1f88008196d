package dev.millrace.aof.append;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.aof.LogFixture;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests which journal failures are retried. */
class JournalHealthTest {
  private final AtomicInteger attempts = new AtomicInteger();

  private void runStepWithMissingFile(int times) throws IOException {
    LogFixture fixture = LogFixture.fresh();
    new JournalHealth(LogFixture.catalogOf(fixture.log), fixture.log.retention(), (_, _) -> {})
        .runWithRetry(() -> {
          if (attempts.incrementAndGet() <= times) {
            throw new NoSuchFileException("temp_appendonly.aof.manifest");
          }
        });
  }

  @Test
  void shouldRetryAnOperationThatFailsOnAMissingFile() throws IOException {
    runStepWithMissingFile(1);
    assertThat(attempts).hasValue(2);
  }

  @Test
  void shouldFailIfAFileStaysMissing() {
    assertThatThrownBy(() -> runStepWithMissingFile(Integer.MAX_VALUE))
        .isInstanceOf(NoSuchFileException.class);
  }
}
