package dev.millrace.engine.admin;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class BackgroundThreadTest {
  private final BackgroundThread thread = new BackgroundThread(Runnable::run);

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
  void closeShouldNotWaitForATaskThatHangs() {
    CompletableFuture<String> disk = new CompletableFuture<>();
    CompletableFuture<String> reported = new CompletableFuture<>();
    thread.run(disk::get, (result, _) -> reported.complete(String.valueOf(result)));

    thread.close();

    assertThat(reported).isNotDone();
    disk.complete("written");
    assertThat(reported.join()).isEqualTo("written");
  }
}
