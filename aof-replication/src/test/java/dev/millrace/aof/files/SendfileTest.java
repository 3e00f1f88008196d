package dev.millrace.aof.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** sendfile(2) against real sockets and real files. */
class SendfileTest {
  private static final int BYTES = 6 << 20;
  private static final long FOREVER_NANOS = Duration.ofHours(1).toNanos();

  @TempDir private Path directory = Path.of("");
  private final byte[] content = new byte[BYTES];
  private SocketChannel sender = open();
  private SocketChannel receiver = sender;
  private SegmentFile file = new UnusedFile();

  private static SocketChannel open() {
    try {
      return SocketChannel.open();
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  @BeforeEach
  void connect() throws IOException {
    new SplittableRandom(1).nextBytes(content);
    FileSegmentStore store = new FileSegmentStore(directory);
    file = store.create("stream-00000000000000000000.aof");
    file.write(ByteBuffer.wrap(content), 0);
    try (ServerSocketChannel server = ServerSocketChannel.open()) {
      server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      sender.connect(server.getLocalAddress());
      receiver = server.accept();
    }
    sender.configureBlocking(false);
  }

  @AfterEach
  void close() throws IOException {
    file.close();
    sender.close();
    receiver.close();
  }

  private CompletableFuture<byte[]> receive(int bytes) {
    return CompletableFuture.supplyAsync(() -> {
      ByteBuffer all = ByteBuffer.allocate(bytes);
      try {
        while (all.hasRemaining() && receiver.read(all) >= 0) {
          Thread.onSpinWait();
        }
      } catch (IOException e) {
        throw new AssertionError(e);
      }
      return Arrays.copyOf(all.array(), all.position());
    });
  }

  private static long sendAll(int socket, int descriptor, long position, long bytes)
      throws IOException {
    try (SocketPoll poll = new SocketPoll()) {
      long sent = 0;
      while (sent < bytes && poll.await(new int[] {socket}, FOREVER_NANOS).get(0)) {
        sent += Sendfile.transfer(socket, descriptor, position + sent, bytes - sent);
      }
      return sent;
    }
  }

  @Test
  void shouldSendEveryByteThroughAFullSocket() throws IOException {
    int socket = ChannelDescriptor.of(sender);
    CompletableFuture<byte[]> received = receive(BYTES - 100);
    long sent = sendAll(socket, file.descriptor(), 100, BYTES - 100);
    assertThat(sent).isEqualTo(BYTES - 100);
    assertThat(received.join()).isEqualTo(Arrays.copyOfRange(content, 100, BYTES));
  }

  @Test
  void shouldFallBackToCopyingIfSendfileIsUnsupported() throws IOException {
    // The kernel generates this file on read and does not support sendfile(2) for it.
    Path procFile = Path.of("/proc/self/cmdline");
    byte[] expected = Files.readAllBytes(procFile);
    int descriptor = Descriptors.openToRead(procFile);
    try {
      CompletableFuture<byte[]> received = receive(expected.length - 3);
      assertThat(sendAll(ChannelDescriptor.of(sender), descriptor, 3, expected.length - 3))
          .isEqualTo(expected.length - 3);
      assertThat(received.join()).isEqualTo(Arrays.copyOfRange(expected, 3, expected.length));
      assertThatThrownBy(
              () -> sendAll(ChannelDescriptor.of(sender), descriptor, expected.length, 10))
          .isInstanceOf(EOFException.class);
    } finally {
      Descriptors.close(descriptor);
    }
  }

  @Test
  void aFullSocketShouldEndTheCallAndBeWritableOnceItIsRead() throws IOException {
    int[] sockets = {ChannelDescriptor.of(receiver), ChannelDescriptor.of(sender)};
    int sent = 0;
    long count;
    do {
      count = Sendfile.transfer(sockets[1], file.descriptor(), 0, BYTES);
      sent += (int) count;
    } while (count > 0);
    try (SocketPoll poll = new SocketPoll()) {
      assertThat(receive(sent).join()).hasSize(sent);
      assertThat(poll.await(sockets, FOREVER_NANOS).stream()).containsExactly(0, 1);
    }
  }

  @Test
  @Timeout(60)
  void aWakeUpShouldEndTheNextPoll() throws IOException {
    try (SocketPoll poll = new SocketPoll()) {
      poll.wake();
      assertThat(poll.await(new int[0], FOREVER_NANOS).stream()).isEmpty();
    }
  }

  @Test
  void shouldFailImmediatelyWhenTheFileIsTruncated() throws IOException {
    file.truncate(1000);
    assertThatThrownBy(() -> sendAll(ChannelDescriptor.of(sender), file.descriptor(), 0, 2000))
        .isInstanceOf(EOFException.class)
        .hasMessageContaining("ends at 1000");
  }

  @Test
  void shouldFinishSendingAnUnlinkedFile() throws IOException {
    int descriptor = file.descriptor();
    new FileSegmentStore(directory).delete(file.name());
    CompletableFuture<byte[]> received = receive(BYTES);
    assertThat(sendAll(ChannelDescriptor.of(sender), descriptor, 0, BYTES)).isEqualTo(BYTES);
    assertThat(received.join()).isEqualTo(content);
  }

  @Test
  void shouldFailWhenThePeerHasDisconnected() throws IOException {
    receiver.close();
    assertThatThrownBy(
            () -> {
              for (int i = 0; i < 100; i++) {
                sendAll(ChannelDescriptor.of(sender), file.descriptor(), 0, 100_000);
              }
            })
        .isInstanceOf(IOException.class)
        .isNotInstanceOf(EOFException.class)
        .hasMessageContaining("errno");
  }

  @Test
  void shouldReportErrnoForABadDescriptor() {
    assertThatThrownBy(() -> Sendfile.transfer(-1, -1, 0, 10))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("errno 9");
  }

  @Test
  void shouldKeepTheFileOpenWhenTheThreadIsInterrupted() throws IOException {
    byte[] more = {1, 2, 3};
    Thread.currentThread().interrupt();
    file.write(ByteBuffer.wrap(more), BYTES);
    assertThat(Thread.currentThread().isInterrupted()).isTrue();
    file.sync();
    assertThat(Thread.interrupted()).isTrue();
    ByteBuffer read = ByteBuffer.allocate(3);
    assertThat(file.readFully(read, BYTES)).isTrue();
    assertThat(read.array()).isEqualTo(more);
  }

  /** A placeholder until the real file is opened. */
  private static final class UnusedFile implements SegmentFile {
    @Override
    public String name() {
      return "";
    }

    @Override
    public long size() {
      return 0;
    }

    @Override
    public void write(ByteBuffer bytes, long position) {}

    @Override
    public int read(ByteBuffer into, long position) {
      return -1;
    }

    @Override
    public void sync() {}

    @Override
    public void truncate(long size) {}

    @Override
    public java.lang.foreign.MemorySegment map(java.lang.foreign.Arena arena, long bytes) {
      return java.lang.foreign.MemorySegment.NULL;
    }

    @Override
    public int descriptor() {
      return -1;
    }

    @Override
    public java.nio.channels.FileChannel channel() {
      throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}
  }
}
