package dev.millrace.engine.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.backlog.Environment;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class BackgroundThreadTest {
  private final FileJobs jobs = new FileJobs(Environment.SYSTEM);
  private final BackgroundThread thread = new BackgroundThread(jobs, Runnable::run);

  @Test
  void closeShouldWaitForAQueuedTask() {
    AtomicBoolean isWritten = new AtomicBoolean();
    thread.run(
        () -> {
          Thread.sleep(20);
          return isWritten.getAndSet(true);
        },
        (_, _) -> {});

    thread.close();

    assertThat(isWritten).isTrue();
  }

  @Test
  void aStopShouldWaitForTheTaskOfAThreadThatIsNeverClosed() {
    AtomicBoolean isWritten = new AtomicBoolean();
    thread.run(
        () -> {
          Thread.sleep(20);
          return isWritten.getAndSet(true);
        },
        (_, _) -> {});

    jobs.close();

    assertThat(isWritten).isTrue();
  }
}
