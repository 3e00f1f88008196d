package dev.millrace.aof.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.aof.files.ChannelDescriptor;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.SystemEnvironment;
import java.io.IOException;
import java.nio.channels.Pipe;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The clock stands still, so no wait ends by its deadline. */
class WaitingTransfersTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private final Environment frozen =
      new SystemEnvironment() {
        @Override
        public long nanoTime() {
          return 0;
        }
      };
  private final TransferScheduler scheduler = new TransferScheduler(frozen);
  private final WaitingTransfers waiting = new WaitingTransfers(frozen, scheduler);

  private record OneTurn(CompletableFuture<String> outcome) implements TurnTaker {
    @Override
    public Wait takeTurn() {
      outcome.complete("its turn");
      return Wait.ENDED;
    }

    @Override
    public boolean hasPriority() {
      return false;
    }

    @Override
    public void cancel(String reason) {
      outcome.complete(reason);
    }
  }

  @AfterEach
  void close() {
    waiting.close();
    scheduler.close();
  }

  private void requireTurnAfter(Wait wait) {
    OneTurn transfer = new OneTurn(new CompletableFuture<>());
    waiting.add(transfer, wait);
    assertThat(transfer.outcome).succeedsWithin(TIMEOUT).isEqualTo("its turn");
  }

  private static long eventDescriptors() throws IOException {
    try (Stream<Path> all = Files.list(Path.of("/proc/self/fdinfo"))) {
      return all.filter(WaitingTransfersTest::isEventDescriptor).count();
    }
  }

  private static boolean isEventDescriptor(Path info) {
    try {
      return Files.readString(info).contains("eventfd-count");
    } catch (IOException closedMeanwhile) {
      return false;
    }
  }

  @Test
  void thePollShouldSeeEachNewSocketAndEndWithItsThread() throws Exception {
    Pipe pipe = Pipe.open();
    try (Pipe.SourceChannel _ = pipe.source();
        Pipe.SinkChannel sink = pipe.sink()) {
      waiting.start();
      for (int i = 0; i < 100; i++) {
        requireTurnAfter(new Wait.Socket(ChannelDescriptor.of(sink)));
      }
      long open = eventDescriptors();

      waiting.close();

      await().atMost(TIMEOUT).until(() -> eventDescriptors() < open);
    }
  }

  @Test
  void aWaitThatBeginsAfterTheCloseShouldEndAtOnce() {
    waiting.close();

    requireTurnAfter(new Wait.Time(Wait.NANOS_MAX));
  }
}
