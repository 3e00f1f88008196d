package dev.millrace.process;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A TCP proxy to a local server that throttles server-to-client traffic and can drop connections.
 * Its buffers are small, so that backpressure reaches the server immediately.
 *
 * <p>Threads: one acceptor and two per connection; all stop at {@link #close}.
 */
public final class SlowLink implements AutoCloseable {
  private static final int BUFFER_BYTES = 16 * 1024;
  private static final int SLICE_MILLIS = 10;

  private final ServerSocket listener;
  private final int target;
  private final int bufferBytes;
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
  private final AtomicLong forwarded = new AtomicLong();
  private final AtomicLong drops = new AtomicLong();
  private volatile long bytesPerSecond;
  private volatile long failAtBytes = Long.MAX_VALUE;
  private volatile boolean blackholed;
  private volatile String blackholedAddress = "";
  private final ByteArrayOutputStream record = new ByteArrayOutputStream();
  private volatile boolean recording;

  private SlowLink(int target, long bytesPerSecond, int bufferBytes) throws IOException {
    this.bufferBytes = bufferBytes;
    this.target = target;
    this.bytesPerSecond = bytesPerSecond;
    this.listener = new ServerSocket();
    listener.setReceiveBufferSize(bufferBytes);
    listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
  }

  /** Starts a proxy to the server at this port. */
  public static SlowLink to(int port, long bytesPerSecond) {
    return to(port, bytesPerSecond, BUFFER_BYTES);
  }

  /**
   * The same with other buffers. A fast link needs large ones, or the proxy's CPU time limits it.
   */
  public static SlowLink to(int port, long bytesPerSecond, int bufferBytes) {
    try {
      SlowLink link = new SlowLink(port, bytesPerSecond, bufferBytes);
      Thread.ofPlatform().daemon().name("slow-link").start(link::accept);
      return link;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The proxy's listening port. */
  public int port() {
    return listener.getLocalPort();
  }

  /** Starts recording the traffic in both directions. */
  public void record() {
    recording = true;
  }

  /** The recorded traffic, one char per byte. */
  public String recorded() {
    return record.toString(StandardCharsets.ISO_8859_1);
  }

  /** Sets the server-to-client bandwidth limit. */
  public void speed(long bytesPerSecond) {
    this.bytesPerSecond = bytesPerSecond;
  }

  /** Bytes forwarded from the server so far. */
  public long forwardedBytes() {
    return forwarded.get();
  }

  /** The number of connections that the server has closed. */
  public long drops() {
    return drops.get();
  }

  /**
   * Closes all connections once this many more bytes have been forwarded from the server. Then
   * refuses new connections until {@link #heal}.
   */
  public void failAfter(long bytes) {
    failAtBytes = forwarded.get() + bytes;
    if (bytes == 0) {
      closeConnections();
    }
  }

  /** Clears all faults and accepts connections again. */
  public void heal() {
    blackholed = false;
    blackholedAddress = "";
    failAtBytes = Long.MAX_VALUE;
  }

  /**
   * Drops all traffic in both directions without closing connections, so both ends must detect the
   * failure themselves. Refuses new connections until {@link #heal}.
   */
  public void blackhole() {
    blackholed = true;
  }

  /** Like {@link #blackhole}, but affects only connections from this IP address. */
  public void blackholeFrom(String source) {
    blackholedAddress = source;
  }

  private boolean isBlackholed(Socket socket) {
    return blackholed || socket.getInetAddress().getHostAddress().equals(blackholedAddress);
  }

  private boolean hasFailed() {
    return forwarded.get() >= failAtBytes;
  }

  /** Closes all current connections. New connections are still accepted. */
  public void closeConnections() {
    sockets.forEach(this::closeSocket);
  }

  @Override
  public void close() {
    try {
      listener.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    closeConnections();
  }

  private void accept() {
    while (!listener.isClosed()) {
      try {
        Socket client = listener.accept();
        if (hasFailed() || isBlackholed(client)) {
          closeSocket(client);
          continue;
        }
        Socket server = new Socket();
        sockets.add(client);
        sockets.add(server);
        server.setReceiveBufferSize(bufferBytes);
        client.setSendBufferSize(bufferBytes);
        server.setTcpNoDelay(true);
        client.setTcpNoDelay(true);
        server.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), target));
        Thread.ofPlatform().daemon().start(() -> forward(client, server, false));
        Thread.ofPlatform().daemon().start(() -> forward(server, client, true));
      } catch (IOException e) {
        // The listener was closed, or the server is down. Disconnect all clients.
        closeConnections();
      }
    }
  }

  private void forward(Socket from, Socket to, boolean limited) {
    try {
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      byte[] buffer = new byte[bufferBytes];
      long slice = System.nanoTime();
      long left = Long.MAX_VALUE;
      while (true) {
        long perSlice = Math.max(1, bytesPerSecond * SLICE_MILLIS / 1000);
        if (limited && left <= 0) {
          slice = awaitNextSlice(slice);
          left = perSlice;
        }
        left = Math.min(left, perSlice); // the owner may have lowered the bandwidth limit
        int maxBytes = limited ? (int) Math.min(buffer.length, left) : buffer.length;
        maxBytes = limited ? Math.clamp(failAtBytes - forwarded.get(), 1, maxBytes) : maxBytes;
        int n = limited ? readFromServer(in, buffer, maxBytes) : in.read(buffer);
        if (n < 0) {
          break;
        }
        if (isBlackholed(limited ? to : from)) {
          // Drop the data, but leave both sockets open.
          continue;
        }
        if (recording) {
          record.write(buffer, 0, n);
        }
        out.write(buffer, 0, n);
        left -= n;
        if (limited) {
          forwarded.addAndGet(n);
          if (hasFailed()) {
            closeConnections();
          }
        }
      }
    } catch (IOException e) {
      // One side has disconnected; the finally block closes the other.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      closeSocket(from);
      closeSocket(to);
    }
  }

  /** A close arrives as EOF, or as a TCP reset if the server had unread data. */
  private int readFromServer(InputStream in, byte[] buffer, int maxBytes) throws IOException {
    int n = -1;
    try {
      n = in.read(buffer, 0, maxBytes);
      return n;
    } finally {
      if (n < 0) {
        drops.incrementAndGet();
      }
    }
  }

  /** Unused bandwidth carries over for at most one slice. */
  private static long awaitNextSlice(long slice) throws InterruptedException {
    long next = Math.max(slice, System.nanoTime() - TimeUnit.MILLISECONDS.toNanos(SLICE_MILLIS));
    next += TimeUnit.MILLISECONDS.toNanos(SLICE_MILLIS);
    TimeUnit.NANOSECONDS.sleep(Math.max(0, next - System.nanoTime()));
    return next;
  }

  private void closeSocket(Socket socket) {
    sockets.remove(socket);
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
