package dev.millrace.engine.net.transport;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.millrace.backlog.SystemCall;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The client's end of a connection in a {@link PrivateNetwork}. Java has no socket pairs, so this
 * class makes the system calls itself.
 *
 * <p>Threads: one may read while another writes, and any may close the socket.
 */
final class PairedSocket extends Socket {
  private static final SystemCall SOCKETPAIR = SystemCall.returningInt("socketpair");
  private static final SystemCall RECV = SystemCall.returningLong("recv");
  private static final SystemCall SEND = SystemCall.returningLong("send");
  private static final SystemCall POLL = SystemCall.returningInt("poll");
  private static final int AF_UNIX = 1;
  private static final int SOCK_STREAM = 1;
  private static final int BUFFER_BYTES_MAX = 64 << 10;
  private static final int NO_DESCRIPTOR = -1;

  private final PrivateNetwork network;
  private final Direction in = new Direction(RECV, Linux.IN);
  private final Direction out = new Direction(SEND, Linux.OUT);
  private volatile int descriptor = NO_DESCRIPTOR;
  private volatile InetSocketAddress peer = new InetSocketAddress(0);
  private volatile int timeoutMillis;

  PairedSocket(PrivateNetwork network) {
    this.network = network;
  }

  @Override
  public synchronized void connect(SocketAddress address, int connectMillis) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment pair = arena.allocate(JAVA_INT, 2);
      int type = SOCK_STREAM | Linux.NONBLOCK | Linux.CLOEXEC;
      Linux.require("socketpair", SOCKETPAIR.call(AF_UNIX, type, 0, pair.address(), 0, 0));
      peer = (InetSocketAddress) address;
      descriptor = pair.getAtIndex(JAVA_INT, 0);
      try {
        network.connect(peer.getPort(), pair.getAtIndex(JAVA_INT, 1));
      } catch (IOException e) {
        Linux.CLOSE.call(pair.getAtIndex(JAVA_INT, 1));
        throw e;
      }
    }
  }

  @Override
  public InputStream getInputStream() {
    return new InputStream() {
      @Override
      public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
      }

      @Override
      public int read(byte[] into, int offset, int length) throws IOException {
        int count = in.transfer(in.reserve(length), timeoutMillis);
        MemorySegment.copy(in.buffer, JAVA_BYTE, 0, into, offset, count);
        return count == 0 && length > 0 ? -1 : count;
      }
    };
  }

  @Override
  public OutputStream getOutputStream() {
    return new OutputStream() {
      @Override
      public void write(int one) throws IOException {
        write(new byte[] {(byte) one}, 0, 1);
      }

      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        for (int sent = 0; sent < length; ) {
          int count = out.reserve(length - sent);
          MemorySegment.copy(bytes, offset + sent, out.buffer, JAVA_BYTE, 0, count);
          sent += out.transfer(count, 0);
        }
      }
    };
  }

  @Override
  public synchronized void close() {
    int open = descriptor;
    if (open == NO_DESCRIPTOR) {
      return;
    }
    descriptor = NO_DESCRIPTOR;
    // End the calls in progress, and wait for them, because the kernel will reuse the number.
    Linux.SHUTDOWN.call(open, Linux.SHUT_RDWR);
    in.awaitIdle();
    out.awaitIdle();
    Linux.CLOSE.call(open);
  }

  @Override
  public boolean isConnected() {
    return peer.getPort() != 0;
  }

  @Override
  public boolean isClosed() {
    return isConnected() && descriptor == NO_DESCRIPTOR;
  }

  @Override
  public InetAddress getInetAddress() {
    return peer.getAddress();
  }

  @Override
  public InetAddress getLocalAddress() {
    return peer.getAddress();
  }

  @Override
  public int getPort() {
    return peer.getPort();
  }

  @Override
  public int getLocalPort() {
    return peer.getPort();
  }

  @Override
  public SocketAddress getRemoteSocketAddress() {
    return peer;
  }

  @Override
  public void setSoTimeout(int millis) {
    timeoutMillis = millis;
  }

  @Override
  public int getSoTimeout() {
    return timeoutMillis;
  }

  // The inherited methods would create a TCP socket, for which these options exist.

  @Override
  public void setTcpNoDelay(boolean on) {}

  @Override
  public void setKeepAlive(boolean on) {}

  @Override
  public int getSoLinger() {
    return -1;
  }

  /** Receives into, or sends from, a buffer of its own. */
  private final class Direction {
    MemorySegment buffer = MemorySegment.NULL;
    private final MemorySegment errno = SystemCall.newCallState();
    // struct pollfd { int fd; short events; short revents; }
    private final MemorySegment poll = Arena.ofAuto().allocate(JAVA_INT, 2);
    private final ReentrantLock inUse = new ReentrantLock();
    private final SystemCall function;

    Direction(SystemCall function, int event) {
      this.function = function;
      poll.setAtIndex(JAVA_INT, 1, event);
    }

    /**
     * Makes room for up to so many bytes, and returns their number. The buffer starts small,
     * because it outlives a short connection until the next full collection.
     */
    int reserve(int wanted) {
      int bytes = Math.min(wanted, BUFFER_BYTES_MAX);
      if (bytes > buffer.byteSize()) {
        buffer =
            Arena.ofAuto().allocate(Math.clamp(2 * buffer.byteSize(), bytes, BUFFER_BYTES_MAX));
      }
      return bytes;
    }

    /** Returns the number of bytes transferred. A timeout of 0 means none. */
    int transfer(int bytes, int millis) throws IOException {
      inUse.lock();
      try {
        while (true) {
          int open = descriptor;
          if (open == NO_DESCRIPTOR) {
            throw new SocketException("Socket closed");
          }
          long result = function.call(errno, open, buffer.address(), bytes, Linux.MSG_NOSIGNAL);
          if (result != -SystemCall.EAGAIN && result != -SystemCall.EINTR) {
            return (int) Linux.require("socket pair", result);
          }
          poll.setAtIndex(JAVA_INT, 0, open);
          if (POLL.call(errno, poll.address(), 1, millis == 0 ? -1 : millis, 0) == 0) {
            throw new SocketTimeoutException("Read timed out");
          }
        }
      } finally {
        inUse.unlock();
      }
    }

    void awaitIdle() {
      inUse.lock();
      inUse.unlock();
    }
  }
}
