package dev.millrace.aof.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.backlog.Environment;
import dev.millrace.backlog.SystemEnvironment;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TransferSchedulerTest {
  private record AlwaysWaiting(CompletableFuture<String> cancellation) implements TurnTaker {
    @Override
    public Wait takeTurn() {
      return new Wait.Time(Wait.NANOS_MAX);
    }

    @Override
    public boolean hasPriority() {
      return false;
    }

    @Override
    public void cancel(String reason) {
      cancellation.complete(reason);
    }
  }

  /** Reports the nice value of its thread at each turn, and waits until it is released. */
  private static final class Probe implements TurnTaker {
    final BlockingQueue<Integer> niceValues = new LinkedBlockingQueue<>();
    final Semaphore turns = new Semaphore(0);
    final CompletableFuture<String> cancellation = new CompletableFuture<>();
    volatile boolean hasPriority;

    @Override
    public Wait takeTurn() {
      niceValues.add(niceOfThisThread());
      turns.acquireUninterruptibly();
      return Wait.NONE;
    }

    @Override
    public boolean hasPriority() {
      return hasPriority;
    }

    @Override
    public void cancel(String reason) {
      cancellation.complete(reason);
    }
  }

  private static Environment refusing(String thread) {
    return new SystemEnvironment() {
      @Override
      public Thread newThread(String name, long stackBytes, Runnable task) {
        if (name.equals(thread)) {
          throw new OutOfMemoryError("pids.max");
        }
        return super.newThread(name, stackBytes, task);
      }
    };
  }

  private static int niceOfThisThread() {
    try {
      String stat = Files.readString(Path.of("/proc/thread-self/stat"));
      return Integer.parseInt(stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1)[16]);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  @Timeout(30)
  void aReplicaThatHasCaughtUpShouldRankWithClientsWhileOthersHoldAllTheirThreads()
      throws InterruptedException {
    List<Probe> probes = Stream.generate(Probe::new).limit(20).toList();
    try (TransferScheduler scheduler = new TransferScheduler(Environment.SYSTEM)) {
      Probe first = probes.getFirst();
      scheduler.start(first);
      assertThat(first.niceValues.take()).isGreaterThanOrEqualTo(10);
      probes.stream().skip(1).forEach(scheduler::start);

      first.hasPriority = true;
      first.turns.release();

      assertThat(first.niceValues.take()).isEqualTo(niceOfThisThread());
    } finally {
      probes.forEach(probe -> probe.turns.release());
    }
  }

  @Test
  void closingShouldCancelATransferThatWouldNeverEnd() {
    AlwaysWaiting transfer = new AlwaysWaiting(new CompletableFuture<>());
    try (TransferScheduler scheduler = new TransferScheduler(Environment.SYSTEM)) {
      scheduler.start(transfer);
    }

    assertThat(transfer.cancellation())
        .succeedsWithin(Duration.ofSeconds(30))
        .isEqualTo("the server is shutting down");
  }

  @Test
  void aTransferThatStartsAfterTheCloseShouldBeCancelledWithoutAThread() {
    TransferScheduler scheduler = new TransferScheduler(refusing("transfer-1"));
    scheduler.close();
    AlwaysWaiting transfer = new AlwaysWaiting(new CompletableFuture<>());

    scheduler.start(transfer);

    assertThat(transfer.cancellation()).isCompletedWithValue("the server is shutting down");
  }

  @ParameterizedTest
  @ValueSource(strings = {"transfer-1", "transfer-wait"})
  void aThreadThatCannotStartShouldOnlyCancelItsTransfer(String refused) {
    try (TransferScheduler scheduler = new TransferScheduler(refusing(refused))) {
      AlwaysWaiting transfer = new AlwaysWaiting(new CompletableFuture<>());

      scheduler.start(transfer);

      assertThat(transfer.cancellation())
          .succeedsWithin(Duration.ofSeconds(30))
          .isEqualTo("cannot start a thread: pids.max");
      await().until(() -> scheduler.count() == 0);
    }
  }

  @Test
  @Timeout(30)
  void aTransferThatGainsPriorityShouldBeCancelledIfItsNewThreadCannotStart()
      throws InterruptedException {
    try (TransferScheduler scheduler = new TransferScheduler(refusing("transfer-2"))) {
      Probe transfer = new Probe();
      scheduler.start(transfer);
      transfer.niceValues.take();

      transfer.hasPriority = true;
      transfer.turns.release();

      assertThat(transfer.cancellation)
          .succeedsWithin(Duration.ofSeconds(20))
          .isEqualTo("cannot start a thread: pids.max");
      await().until(() -> scheduler.count() == 0);
    }
  }
}
