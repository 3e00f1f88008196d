package dev.millrace.bench.load;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.ValueLayout;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Batches of arbitrary commands, encoded in advance into native memory. Sending one is a single
 * system call, and allocates nothing.
 *
 * <p>Owned by: the thread that created it.
 */
public final class PreparedRequests implements AutoCloseable {
  /** The server finds the next batch waiting when it has answered one. */
  private static final int BATCHES_IN_FLIGHT = 2;

  private static final int READ_BYTES = 1 << 16;
  private static final int REPLY_TIMEOUT_MILLIS = 60_000;

  private record Batch(ByteBuffer bytes, int commands) {}

  private final Arena arena = Arena.ofConfined();
  private final List<Batch> batches = new ArrayList<>();
  private final int pipeline;

  /**
   * Encodes so many operations, rounded up to whole batches.
   *
   * @param pipeline the operations in a batch
   * @param operation gives the encoded commands of each operation, with one byte per char
   */
  public PreparedRequests(int operations, int pipeline, IntFunction<List<String>> operation) {
    this.pipeline = pipeline;
    for (int first = 0; first < operations; first += pipeline) {
      List<String> commands = new ArrayList<>();
      IntStream.range(first, first + pipeline).mapToObj(operation).forEach(commands::addAll);
      byte[] bytes = String.join("", commands).getBytes(StandardCharsets.ISO_8859_1);
      ByteBuffer copy = arena.allocateFrom(ValueLayout.JAVA_BYTE, bytes).asByteBuffer();
      batches.add(new Batch(copy, commands.size()));
    }
  }

  /**
   * Connects one client to a local port. It cycles through the batches, counts each operation as
   * one request, and fails at the first error reply.
   */
  public Load connect(int port) throws IOException {
    return new Client(
        SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), port)));
  }

  @Override
  public void close() {
    arena.close();
  }

  private final class Client implements Load {
    private final SocketChannel channel;
    private final InputStream in;
    private final byte[] buffer = new byte[READ_BYTES];
    private final ByteBuffer received = ByteBuffer.wrap(buffer);
    private final ReplyCounter counter = new ReplyCounter();
    private long sent;
    private long answered;

    /** Replies that have arrived beyond those of the answered batches. */
    private int replies;

    Client(SocketChannel channel) throws IOException {
      this.channel = channel;
      channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
      channel.socket().setSoTimeout(REPLY_TIMEOUT_MILLIS);
      in = channel.socket().getInputStream();
    }

    @Override
    public Run run(long nanosMax, long requestsMax) throws IOException {
      long cpuBefore = cpuNanos();
      long start = System.nanoTime();
      long requests = 0;
      while (requests < requestsMax && System.nanoTime() - start < nanosMax) {
        send(batch(sent++).bytes().rewind());
        requests += pipeline;
        awaitAnswered(sent - BATCHES_IN_FLIGHT + 1);
      }
      awaitAnswered(sent);
      return new Run(requests, System.nanoTime() - start, cpuNanos() - cpuBefore);
    }

    private Batch batch(long number) {
      return batches.get((int) (number % batches.size()));
    }

    private void send(ByteBuffer bytes) throws IOException {
      while (bytes.hasRemaining()) {
        channel.write(bytes);
      }
    }

    private void awaitAnswered(long count) throws IOException {
      for (; answered < count; answered++) {
        int commands = batch(answered).commands();
        while (replies < commands) {
          replies += receive();
        }
        replies -= commands;
      }
    }

    private int receive() throws IOException {
      int bytes = in.read(buffer);
      if (bytes < 0) {
        throw new EOFException("the server closed the connection");
      }
      try {
        return counter.count(received.clear().limit(bytes));
      } catch (IllegalStateException wrongReply) {
        throw new IOException(String.valueOf(wrongReply.getMessage()).strip(), wrongReply);
      }
    }

    private static long cpuNanos() {
      return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
    }

    @Override
    public String title() {
      return "prepared batches";
    }

    @Override
    public void close() throws IOException {
      channel.close();
    }
  }
}
