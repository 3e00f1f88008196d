package dev.millrace.aof;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests which journal failures are retried. */
class JournalHealthTest {
  private final AtomicInteger attempts = new AtomicInteger();

  private void runStepThatMissesItsFile(int times) throws IOException {
    new JournalHealth(LogFixture.fresh().log, (_, _) -> {})
        .withRoom(() -> {
          if (attempts.incrementAndGet() <= times) {
            throw new NoSuchFileException("temp_appendonly.aof.manifest");
          }
        });
  }

  @Test
  void shouldRetryAfterAFileIsDeletedExternally() throws IOException {
    runStepThatMissesItsFile(1);
    assertThat(attempts).hasValue(2);
  }

  @Test
  void shouldFailIfAFileStaysMissing() {
    assertThatThrownBy(() -> runStepThatMissesItsFile(Integer.MAX_VALUE))
        .isInstanceOf(NoSuchFileException.class);
  }
}
