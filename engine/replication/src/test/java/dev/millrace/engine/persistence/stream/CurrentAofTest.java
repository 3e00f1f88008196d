package dev.millrace.engine.persistence.stream;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.append.JournalControl;
import dev.millrace.engine.persistence.lifecycle.StreamOnDisk;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CurrentAofTest {
  private static final long WRITING_POLL_NANOS = 1000;

  @Test
  void theAofWriterShouldPollFrequentlyOnlyWhileAnAofIsOpen(@TempDir Path directory)
      throws IOException {
    try (StreamOnDisk parts = new StreamOnDisk(directory)) {
      parts.aof.pacedBy(parts.pace, WRITING_POLL_NANOS);
      assertThat(parts.pace.napNanos()).isGreaterThan(WRITING_POLL_NANOS);

      parts.aof.open(parts.inMemory(0));
      assertThat(parts.pace.napNanos()).isEqualTo(WRITING_POLL_NANOS);

      parts.appendEcho("written");
      parts.stream.control(new JournalControl.Stop(parts.aof.journal()));
      parts.awaitDrained();
      assertThat(parts.pace.napNanos()).isGreaterThan(WRITING_POLL_NANOS);

      parts.aof.open(parts.aof.require());
      assertThat(parts.pace.napNanos()).isEqualTo(WRITING_POLL_NANOS);
    }
  }
}
