package dev.millrace.aof;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.core.Pin;
import dev.millrace.aof.fetch.SegmentExport;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.aof.transfer.BaseDelivery;
import dev.millrace.aof.transfer.BaseFile;
import dev.millrace.aof.transfer.LinkCompression;
import dev.millrace.aof.transfer.ReplicaSocket;
import dev.millrace.aof.transfer.ReplicationCounters;
import dev.millrace.aof.transfer.SegmentTransfer;
import dev.millrace.aof.transfer.Transfer;
import dev.millrace.aof.transfer.TransferThreads;
import dev.millrace.backlog.Backlog;
import dev.millrace.backlog.Environment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** However a transfer ends, it notifies its receiver, and leaves no pin and no open file. */
class TransferEndsTest {
  private final TestStream stream = new TestStream(1);
  private final LogFixture fixture;
  private final SegmentedLog log;
  private final Backlog backlog;
  private final TransferThreads threads =
      new TransferThreads(Environment.SYSTEM, () -> 0, () -> 60);
  private final ReplicationCounters counters = new ReplicationCounters();
  private final List<String> events = new ArrayList<>();

  TransferEndsTest() throws IOException {
    fixture = LogFixture.threeSegments(stream);
    log = fixture.log;
    backlog = new Backlog(stream.end(), 8192, 4096, 1 << 20);
  }

  @AfterEach
  void nothingShouldBeLeft() throws IOException {
    threads.close();
    backlog.close();
    fixture.finishAndAudit();
  }

  private Pin pin() {
    return Objects.requireNonNull(log.pinForReader(0));
  }

  private Transfer transfer(StubTarget target, ReplicaSocket socket, @Nullable BaseFile base) {
    Transfer.Start start =
        base == null
            ? new Transfer.Start(null, 0, pin())
            : new Transfer.Start(
                new BaseDelivery(base, null, BaseDelivery.Next.STREAM), 0, base.pin());
    return new Transfer(target, socket, start, backlog, log, threads, counters);
  }

  @Test
  void aBaseShouldBeReleasedBeforeTheStreamBehindItIsSent() {
    BaseFile.Content content =
        new BaseFile.Content() {
          @Override
          public SegmentFile open() throws IOException {
            return fixture.store.openToRead(fixture.lastSegment());
          }

          @Override
          public void release() {
            events.add("released");
          }
        };
    StubTarget target =
        new StubTarget() {
          @Override
          public void baseEnded(boolean isComplete) {
            events.add("complete: " + isComplete);
          }
        };
    Transfer transfer =
        transfer(target, new Socket(), new BaseFile(0, 0, null, null, pin(), content));

    for (int turn = 0; turn < 20 && events.isEmpty(); turn++) {
      var _ = transfer.takeTurn();
    }
    transfer.cancel("the test is over");

    assertThat(events).containsExactly("released", "complete: true");
  }

  @Test
  void aDefectWhileTheSegmentsAreOpenedShouldEndTheLink() {
    AssertionError defect = new AssertionError("a broken invariant");
    StubTarget target =
        new StubTarget() {
          @Override
          public @Nullable LinkCompression compression() {
            throw defect;
          }
        };

    var _ = transfer(target, new Socket(), null).takeTurn();

    assertThat(target.successor.exceptionNow()).isSameAs(defect);
  }

  @Test
  void aSocketThatCannotBeGivenBackShouldEndTheLink() {
    StubTarget target =
        new StubTarget() {
          @Override
          public void fail(String reason) {
            events.add(reason);
          }
        };
    Socket socket =
        new Socket() {
          @Override
          public void close() {
            throw new IllegalStateException("the event loop is gone");
          }
        };

    transfer(target, socket, null).cancel("the test is over");

    assertThat(events).last().asString().contains("the event loop is gone");
  }

  @Test
  void aFetchWhoseConnectionHasClosedShouldEndBeforeItsFirstTurn() {
    SegmentExport export = Objects.requireNonNull(log.openExport(0, 1));

    new SegmentTransfer(new Fetcher(), log, export, 1, null, threads, counters).start(null);

    assertThat(events).containsExactly("the connection is closed");
  }

  private final class Fetcher extends StubTarget implements SegmentTransfer.Receiver {
    @Override
    public List<TimeMark> times(long fromOffset, int marksMax) {
      return List.of();
    }

    @Override
    public void ended(@Nullable String failure) {
      events.add(String.valueOf(failure));
    }
  }

  /** Takes everything at once. */
  private static class Socket implements ReplicaSocket {
    @Override
    public boolean hasDescriptor() {
      return false;
    }

    @Override
    public int descriptor() {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<Long> writeFile(FileChannel file, long position, long bytes) {
      return CompletableFuture.completedFuture(bytes);
    }

    @Override
    public CompletableFuture<Long> writeBytes(ByteBuffer bytes) {
      return CompletableFuture.completedFuture((long) bytes.remaining());
    }

    @Override
    public long bytesSent() {
      return 0;
    }

    @Override
    public void close() {}
  }
}
