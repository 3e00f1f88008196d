package dev.millrace.bench.commands;

import dev.millrace.bench.load.ReplyCounter;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;
import javax.net.SocketFactory;

/**
 * A connection that counts replies, and throws on an error reply.
 *
 * <p>Owned by: the benchmark's main thread. All connections share one read buffer.
 */
final class Wire implements Closeable {
  /** The server has replied with an error. */
  static final class ErrorReply extends IOException {
    private static final long serialVersionUID = 1;

    ErrorReply(IllegalStateException cause) {
      super(cause.getMessage(), cause);
    }
  }

  private static final int TIMEOUT_MILLIS = 60_000;
  private static final byte[] BUFFER = new byte[1 << 18];

  private final Socket socket;
  private final ReplyCounter counter = new ReplyCounter();
  private int received;

  Wire(int port) throws IOException {
    this(SocketFactory.getDefault(), port);
  }

  Wire(SocketFactory sockets, int port) throws IOException {
    socket = sockets.createSocket(InetAddress.getLoopbackAddress(), port);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(TIMEOUT_MILLIS);
    // Avoid TIME_WAIT, so that one connection per request does not exhaust the ports.
    socket.setSoLinger(true, 0);
  }

  void send(Batch batch) throws IOException {
    batch.writeTo(socket.getOutputStream());
  }

  /** Waits for the given number of replies or pushed messages. */
  void receive(int replies) throws IOException {
    while (received < replies) {
      int bytes = socket.getInputStream().read(BUFFER);
      if (bytes < 0) {
        throw new EOFException("the server closed the connection");
      }
      try {
        received += counter.count(ByteBuffer.wrap(BUFFER, 0, bytes));
      } catch (IllegalStateException e) {
        throw new ErrorReply(e);
      }
    }
    received -= replies;
  }

  void exchange(Batch batch) throws IOException {
    send(batch);
    receive(batch.commands());
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }

  /**
   * Returns a workload step that sends the next batch on each call, round-robin. Each batch counts
   * as {@code requests} requests.
   */
  Workload.Step roundRobin(List<Batch> batches, int requests) {
    Iterator<Batch> cycle =
        Stream.iterate(0, i -> (i + 1) % batches.size()).map(batches::get).iterator();
    return () -> {
      exchange(cycle.next());
      return requests;
    };
  }
}
