package dev.millrace.aof.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.backlog.Environment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that an AOF directory has only one owner at a time. */
@Timeout(60)
class DirectoryLockTest {
  @TempDir Path data;

  private DirectoryLock take(String owner, Duration timeout) throws IOException {
    return DirectoryLock.take(Environment.SYSTEM, data.resolve("log"), owner, timeout);
  }

  @Test
  void shouldNameTheCurrentOwnerInTheError() throws IOException {
    try (DirectoryLock first = take("process 1, port 7000", Duration.ZERO)) {
      assertThatThrownBy(() -> take("process 2", Duration.ZERO))
          .isInstanceOf(DirectoryInUseException.class)
          .hasMessage(data.resolve("log") + " is in use by process 1, port 7000");
      first.owner("process 1, port 7001");
      assertThatThrownBy(() -> take("process 2", Duration.ZERO)).hasMessageEndingWith("port 7001");
    }
  }

  @Test
  void shouldDeleteTheLockFileOnRelease() throws IOException {
    take("process 1", Duration.ZERO).close();
    assertThat(data).isEmptyDirectory();
    take("process 2", Duration.ZERO).close();
  }

  @Test
  void shouldIgnoreTheStaleLockFileOfAKilledProcess() throws IOException {
    Files.writeString(data.resolve("log.lock"), "process 1, port 7000, host a\nabc\n");

    try (DirectoryLock _ = take("process 2", Duration.ZERO)) {
      assertThatThrownBy(() -> take("process 3", Duration.ZERO))
          .hasMessageEndingWith("is in use by process 2");
    }
  }

  @Test
  void shouldWaitForAnOwnerThatIsShuttingDown() throws Exception {
    DirectoryLock first = take("process 1", Duration.ZERO);
    first.setShuttingDown(true);
    CompletableFuture<DirectoryLock> next =
        CompletableFuture.supplyAsync(() -> {
          try {
            return take("process 2", DirectoryLock.SHUTDOWN_WAIT);
          } catch (IOException e) {
            throw new java.io.UncheckedIOException(e);
          }
        });
    // The lock's owner is shutting down, so process 2 must still be waiting for the lock after 1200
    // ms. Normally it would have failed by then.
    assertThatThrownBy(() -> next.get(1200, TimeUnit.MILLISECONDS))
        .isInstanceOf(java.util.concurrent.TimeoutException.class);
    first.close();
    next.get().close();
  }

  @Test
  void shouldSkipLockingIfTheLockFileCannotBeCreated() throws IOException {
    // A missing directory makes locking fail, as a read-only directory or a file system without
    // locks would.
    Path nowhere = data.resolve("missing").resolve("log");
    try (DirectoryLock unguarded =
            DirectoryLock.take(Environment.SYSTEM, nowhere, "process 1", Duration.ZERO);
        DirectoryLock other =
            DirectoryLock.take(Environment.SYSTEM, nowhere, "process 2", Duration.ZERO)) {
      unguarded.setShuttingDown(true);
      other.setShuttingDown(true);
      assertThat(data).isEmptyDirectory();
    }
  }

  @Test
  void shouldAllowOnlyOneOwnerAtATime() throws Exception {
    int[] owners = {0};
    int[] taken = {0};
    Thread[] threads = new Thread[4];
    for (int i = 0; i < threads.length; i++) {
      threads[i] =
          Thread.ofPlatform()
              .start(() -> {
                for (int n = 0; n < 200; n++) {
                  try (DirectoryLock lock = take("process", Duration.ZERO)) {
                    synchronized (owners) {
                      assertThat(++owners[0]).isOne();
                      taken[0]++;
                    }
                    Thread.onSpinWait();
                    synchronized (owners) {
                      owners[0]--;
                    }
                    lock.owner("still");
                  } catch (IOException inUse) {
                    assertThat(inUse).isInstanceOf(DirectoryInUseException.class);
                  }
                }
              });
    }
    for (Thread thread : threads) {
      thread.join();
    }
    assertThat(taken[0]).isPositive();
    assertThat(owners[0]).isZero();
  }
}
