package dev.millrace.engine.replication.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.backlog.Environment;
import dev.millrace.backlog.SystemEnvironment;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TransferSchedulerTest {
  private record AlwaysWaiting(CompletableFuture<String> cancellation) implements TurnTaker {
    @Override
    public Wait takeTurn() {
      return new Wait.Time(Wait.NANOS_MAX);
    }

    @Override
    public boolean isInSync() {
      return false;
    }

    @Override
    public void cancel(String reason) {
      cancellation.complete(reason);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"transfer-1", "transfer-wait"})
  void aThreadThatCannotStartShouldOnlyCancelItsTransfer(String refused) {
    Environment atThreadLimit =
        new SystemEnvironment() {
          @Override
          public Thread newThread(String name, long stackBytes, Runnable task) {
            if (name.equals(refused)) {
              throw new OutOfMemoryError("pids.max");
            }
            return super.newThread(name, stackBytes, task);
          }
        };
    try (TransferScheduler scheduler = new TransferScheduler(atThreadLimit)) {
      AlwaysWaiting transfer = new AlwaysWaiting(new CompletableFuture<>());

      scheduler.start(transfer);

      assertThat(transfer.cancellation())
          .succeedsWithin(Duration.ofSeconds(30))
          .isEqualTo("cannot start a thread: pids.max");
      await().until(() -> scheduler.count() == 0);
    }
  }
}
