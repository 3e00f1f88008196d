package dev.millrace.aof;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.append.DirectWriter;
import dev.millrace.aof.core.Pin;
import dev.millrace.aof.files.ChannelDescriptor;
import dev.millrace.aof.ledger.RetentionLimit;
import dev.millrace.aof.resync.ResyncDecision;
import dev.millrace.aof.resync.ResyncPolicy;
import dev.millrace.aof.resync.ResyncRequest;
import dev.millrace.aof.resync.ResyncSources;
import dev.millrace.aof.transfer.ReplicaSocket;
import dev.millrace.aof.transfer.ReplicationCounters;
import dev.millrace.aof.transfer.Transfer;
import dev.millrace.aof.transfer.TransferThreads;
import dev.millrace.backlog.Backlog;
import dev.millrace.backlog.BacklogReader;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** PSYNC-AOF from the decision to the backlog, over a real socket and without a server. */
@Timeout(60)
class PsyncAofTest {
  private static final int BLOCK_BYTES = 4096;

  private final TestStream stream = new TestStream(1);
  private final ReplicationCounters counters = new ReplicationCounters();

  @TempDir Path directory;

  @Test
  void l1_aReplicaShouldGetWhatItMissedBySendfileAndThenContinueFromTheBacklog() throws Exception {
    ReplicationHistory history =
        ReplicationHistory.startingWith(ReplicationId.random(new SplittableRandom(1)));
    try (SegmentedLog log =
            LogForReplicas.startIn(
                LogFixture.OPTIONS,
                directory.resolve("aof"),
                new RespScanner(),
                () -> 0,
                0,
                history);
        Backlog backlog = new Backlog(0, 2 * BLOCK_BYTES, BLOCK_BYTES, 1 << 20);
        TransferThreads threads = new TransferThreads(Environment.SYSTEM, () -> 0, () -> 60);
        ServerSocketChannel listener =
            ServerSocketChannel.open()
                .bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        SocketChannel replica = SocketChannel.open(listener.getLocalAddress())) {
      writeSegments(log, backlog);
      long offset = stream.boundaryBefore(stream.end() / 5);

      ResyncSources sources =
          new ResyncSources(
              history, stream.end(), backlog.held(), log.held(), 0, RetentionLimit.SIZE, 0, 0);
      ResyncDecision decision =
          ResyncPolicy.decide(new ResyncRequest("replica", history.id(), offset, true, sources));
      assertThat(decision.outcome()).isEqualTo(ResyncDecision.Outcome.FROM_LOG);

      Pin pin = Objects.requireNonNull(log.pinForReader(offset));
      StubTarget link = new StubTarget();
      Socket socket = new Socket(listener.accept());
      socket.channel.configureBlocking(false);
      threads.start(
          new Transfer(
              link,
              socket,
              new Transfer.Start(null, offset, pin),
              backlog,
              log,
              threads,
              counters));

      byte[] received = Channels.newInputStream(replica).readAllBytes();
      try (BacklogReader rest = link.successor.get()) {
        assertThat(received).isEqualTo(stream.bytes(offset, rest.offset()));
        assertThat(counters.sendfileBytes()).isEqualTo(received.length);
        assertThat(rest.offset()).isBetween(backlog.held().start(), stream.end());
      }
    }
  }

  private void writeSegments(SegmentedLog log, Backlog backlog) throws IOException {
    DirectWriter writer = new DirectWriter(log);
    for (int segment = 0; segment < 4; segment++) {
      writer.roll(0);
      for (int i = 0; i < 500; i++) {
        byte[] command = i == 0 ? stream.add(TestStream.select(0)) : stream.next();
        writer.write(ByteBuffer.wrap(command));
        backlog.append(command, 0, command.length);
        backlog.publish();
      }
    }
    writer.finish(0);
    log.catalog().endAppending();
  }

  /** A socket without TLS, which a transfer needs only for its descriptor. */
  private record Socket(SocketChannel channel) implements ReplicaSocket {
    @Override
    public boolean hasDescriptor() {
      return true;
    }

    @Override
    public int descriptor() {
      return ChannelDescriptor.of(channel);
    }

    @Override
    public CompletableFuture<Long> writeFile(FileChannel file, long position, long bytes) {
      throw new AssertionError("a segment was copied");
    }

    @Override
    public CompletableFuture<Long> writeBytes(ByteBuffer bytes) {
      throw new AssertionError("bytes were added to the stream");
    }

    @Override
    public long bytesSent() {
      return 0;
    }

    @Override
    public void close() {
      try {
        channel.close();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
