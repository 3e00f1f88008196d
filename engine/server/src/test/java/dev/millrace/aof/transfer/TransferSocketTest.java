package dev.millrace.aof.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.backlog.SystemEnvironment;
import dev.millrace.engine.net.TakenLoopback;
import dev.millrace.engine.net.transport.TransportChoice;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Sends a file over real sockets: by sendfile, which no simulation runs, and with NIO by copying.
 * Only the test moves the clock.
 */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("slow")
class TransferSocketTest {
  private static final int TIMEOUT_SECONDS = 60;
  private static final byte[] CONTENT = new byte[3_000_017];

  @TempDir static Path directory;

  @BeforeAll
  static void writeFile() throws IOException {
    new SplittableRandom(1).nextBytes(CONTENT);
    Files.write(directory.resolve("segment"), CONTENT);
  }

  private static final class ManualClock extends SystemEnvironment {
    private final AtomicLong nanos = new AtomicLong();

    @Override
    public long nanoTime() {
      return nanos.get();
    }

    long seconds() {
      return TimeUnit.NANOSECONDS.toSeconds(nanos.get());
    }

    void advance(long amount, TimeUnit unit) {
      nanos.addAndGet(unit.toNanos(amount));
    }
  }

  /** Sends the file again and again, and checks each byte that the replica reads. */
  private static final class Link implements TransferPeer, AutoCloseable {
    final ManualClock clock = new ManualClock();
    final ReplicationCounters counters = new ReplicationCounters();
    final AtomicLong bytesPerSecond = new AtomicLong();
    final TransferThreads threads =
        new TransferThreads(clock, bytesPerSecond::get, () -> TIMEOUT_SECONDS);
    final SegmentFile file = FileSegmentStore.existing(directory).openToRead("segment");
    final TakenLoopback loopback;
    final TransferSocket socket;
    private final ByteBuffer input = ByteBuffer.allocate(64 << 10);
    long sent;
    long read;
    long keepalives;

    Link(TransportChoice transport) throws IOException {
      loopback = new TakenLoopback(transport);
      socket = new TransferSocket(clock, loopback.taken(), this, threads, counters);
    }

    /** One turn, as {@link Transfer} takes it. */
    Wait turn() throws IOException {
      Wait wait = socket.flush();
      if (!wait.equals(Wait.NONE)) {
        return wait;
      }
      long position = sent % CONTENT.length;
      sent += socket.sendSome(file, position, CONTENT.length - position);
      return socket.flush();
    }

    Wait sendUntilItWaits() throws IOException {
      Wait wait;
      do {
        wait = turn();
      } while (wait.equals(Wait.NONE));
      return wait;
    }

    void readSome() throws IOException {
      int count = loopback.peer().read(input.clear());
      assertThat(count).as("bytes, or the end of the connection").isNotNegative();
      if (count == 0) {
        LockSupport.parkNanos(100_000);
      }
      for (int i = 0; i < count; i++, read++) {
        if (input.get(i) != CONTENT[(int) (read % CONTENT.length)]) {
          throw new AssertionError("wrong byte at " + read);
        }
      }
    }

    @Override
    public boolean hasPriority() {
      return false;
    }

    @Override
    public long bytesReceived() {
      return keepalives;
    }

    @Override
    public boolean isClosed() {
      return false;
    }

    @Override
    public void close() throws IOException {
      threads.close();
      socket.close();
      loopback.close();
      file.close();
    }
  }

  @ParameterizedTest
  @EnumSource(TransportChoice.class)
  void aSlowReaderShouldGetEveryByteHoweverLongThatTakes(TransportChoice transport)
      throws IOException {
    try (Link link = new Link(transport)) {
      for (int pause = 0; pause < 10; pause++) {
        link.sendUntilItWaits();
        link.clock.advance(TIMEOUT_SECONDS - 1, TimeUnit.SECONDS);
        for (long before = link.sent; link.sent == before; link.turn()) {
          link.readSome();
        }
      }
      while (link.read < link.sent) {
        link.readSome();
      }

      assertThat(link.counters.outputBytes()).isEqualTo(link.read);
      assertThat(link.counters.sendfileBytes())
          .isEqualTo(link.loopback.taken().hasDescriptor() ? link.read : 0);
    }
  }

  @ParameterizedTest
  @EnumSource(TransportChoice.class)
  void aStalledReaderShouldTimeOutOnceItHasAlsoStoppedItsKeepalives(TransportChoice transport)
      throws IOException {
    try (Link link = new Link(transport)) {
      for (int pause = 0; pause < 10; pause++) {
        link.sendUntilItWaits();
        link.clock.advance(TIMEOUT_SECONDS - 1, TimeUnit.SECONDS);
        link.keepalives++;
      }
      AtomicLong activeAtSecond = new AtomicLong(link.clock.seconds());

      assertThatThrownBy(
              () -> {
                long moved = -1;
                while (link.clock.seconds() <= activeAtSecond.get() + 2 * TIMEOUT_SECONDS) {
                  long before = moved;
                  link.sendUntilItWaits();
                  // The kernel can still find room, for as long as the buffers settle.
                  moved = link.sent + link.loopback.taken().bytesSent();
                  if (moved > before) {
                    activeAtSecond.set(link.clock.seconds());
                  }
                  link.clock.advance(1, TimeUnit.SECONDS);
                }
              })
          .hasMessage("the replica neither read nor sent any data for 60 s");
      // The transfer sees a write of the event loop in the same turn as the test, or in the next.
      assertThat(link.clock.seconds() - activeAtSecond.get())
          .isBetween(TIMEOUT_SECONDS + 1L, TIMEOUT_SECONDS + 2L);
    }
  }

  @ParameterizedTest
  @EnumSource(TransportChoice.class)
  void aReaderThatClosesShouldEndTheTransferWithoutATimeout(TransportChoice transport)
      throws IOException {
    try (Link link = new Link(transport)) {
      link.sendUntilItWaits();
      link.loopback.peer().close();

      assertThatThrownBy(
              () -> {
                while (true) {
                  link.turn();
                  LockSupport.parkNanos(100_000);
                }
              })
          .isInstanceOf(IOException.class);
    }
  }

  @ParameterizedTest
  @EnumSource(TransportChoice.class)
  void aFullSocketShouldWakeItsTransferAsSoonAsItHasRoom(TransportChoice transport)
      throws IOException {
    try (Link link = new Link(transport);
        TransferScheduler scheduler = new TransferScheduler(link.clock)) {
      link.sendUntilItWaits();
      long end = link.sent + 4L * CONTENT.length;
      ScheduledLink transfer = new ScheduledLink(link, end, new CompletableFuture<>());
      scheduler.start(transfer);

      // The clock stands still, so no timer gives the transfer a turn.
      while (link.read < end && !transfer.cancellation().isDone()) {
        link.readSome();
      }
      assertThat(transfer.cancellation()).isNotDone();
    }
  }

  private record ScheduledLink(Link link, long end, CompletableFuture<String> cancellation)
      implements TurnTaker {
    @Override
    public Wait takeTurn() {
      try {
        return link.sent < end ? link.turn() : Wait.ENDED;
      } catch (IOException e) {
        cancel(e.toString());
        return Wait.ENDED;
      }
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

  @ParameterizedTest
  @EnumSource(TransportChoice.class)
  void aQueuedHeaderShouldPrecedeTheFile(TransportChoice transport) throws IOException {
    try (Link link = new Link(transport)) {
      link.socket.queue("$3000017\r\n");
      while (link.sent == 0) {
        link.turn();
      }
      ByteBuffer header = ByteBuffer.allocate(10);
      while (header.hasRemaining()) {
        assertThat(link.loopback.peer().read(header)).isNotNegative();
      }

      assertThat(header.array()).asString(StandardCharsets.US_ASCII).isEqualTo("$3000017\r\n");
      while (link.read < link.sent) {
        link.readSome();
      }
    }
  }

  @ParameterizedTest
  @EnumSource(TransportChoice.class)
  void aFileThatEndsEarlyShouldFailInsteadOfWaiting(TransportChoice transport) throws IOException {
    try (Link link = new Link(transport)) {
      assertThatThrownBy(() -> link.socket.sendSome(link.file, CONTENT.length - 10, 20))
          .isInstanceOf(EOFException.class);
    }
  }

  @Test
  void aWaitForTheRateLimitShouldNotCountAsAStall() throws IOException {
    try (Link link = new Link(TransportChoice.EPOLL)) {
      link.bytesPerSecond.set(100);
      while (link.clock.seconds() < 10 * TIMEOUT_SECONDS) {
        if (link.sendUntilItWaits() instanceof Wait.Time time) {
          link.clock.advance(time.nanos(), TimeUnit.NANOSECONDS);
        }
        link.readSome();
      }

      assertThat(link.sent).isBetween(99L * 10 * TIMEOUT_SECONDS, 101L * 10 * TIMEOUT_SECONDS);
    }
  }

  @Test
  void closeShouldGiveBackTheDescriptorForSendfile() throws IOException {
    try (Link link = new Link(TransportChoice.EPOLL)) {
      Path descriptor = Path.of("/proc/self/fd/" + link.loopback.taken().descriptor());
      String socket = targetOf(descriptor);
      assertThat(socket).startsWith("socket:");

      link.socket.close();

      assertThat(targetOf(descriptor)).isNotEqualTo(socket);
    }
  }

  private static String targetOf(Path descriptor) throws IOException {
    try {
      return Files.readSymbolicLink(descriptor).toString();
    } catch (NoSuchFileException e) {
      return "closed";
    }
  }
}
