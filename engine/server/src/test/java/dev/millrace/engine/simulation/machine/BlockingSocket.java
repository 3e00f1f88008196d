package dev.millrace.engine.simulation.machine;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketException;
import java.net.SocketImpl;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Socket} on the simulated network. It implements only the methods that the {@code client}
 * package uses.
 */
@SuppressWarnings("UnsynchronizedOverridesSynchronized") // the simulation is single-threaded
final class BlockingSocket extends Socket {
  private final SimulatedNetwork network;
  private @Nullable SimulatedSocket connected;
  private boolean isClosed;
  private long readNanos = Signal.FOREVER;

  @SuppressWarnings("NullAway") // the null SocketImpl is never used
  BlockingSocket(SimulatedNetwork network) throws SocketException {
    super((SocketImpl) null);
    this.network = network;
  }

  @Override
  public void connect(SocketAddress address, int timeoutMillis) throws IOException {
    connected = network.connect((InetSocketAddress) address, nanos(timeoutMillis));
    if (isClosed) {
      connected.close();
      throw new SocketException("Socket closed");
    }
  }

  /** Makes this the blocking view of an accepted connection. */
  BlockingSocket over(SimulatedSocket accepted) {
    connected = accepted;
    return this;
  }

  @Override
  public void setSoTimeout(int millis) {
    readNanos = nanos(millis);
  }

  @Override
  public void setTcpNoDelay(boolean on) {}

  @Override
  public void setKeepAlive(boolean on) {}

  @Override
  public InetAddress getInetAddress() {
    return socket().remote().getAddress();
  }

  @Override
  public int getPort() {
    return socket().remote().getPort();
  }

  @Override
  public InetAddress getLocalAddress() {
    return socket().local().getAddress();
  }

  @Override
  public int getLocalPort() {
    return socket().local().getPort();
  }

  @Override
  public InputStream getInputStream() {
    SimulatedSocket socket = socket();
    return new InputStream() {
      @Override
      public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
      }

      @Override
      public int read(byte[] into, int offset, int length) throws IOException {
        if (!socket.signal().await(socket::isReadable, readNanos)) {
          network.readInVain(socket);
          throw new SocketTimeoutException("Read timed out");
        }
        return socket.read(ByteBuffer.wrap(into, offset, length));
      }

      @Override
      public int available() {
        return socket.available();
      }
    };
  }

  @Override
  public OutputStream getOutputStream() {
    SimulatedSocket socket = socket();
    return new OutputStream() {
      @Override
      public void write(int one) throws IOException {
        write(new byte[] {(byte) one}, 0, 1);
      }

      @Override
      public void write(byte[] from, int offset, int length) throws IOException {
        ByteBuffer bytes = ByteBuffer.wrap(from, offset, length);
        while (bytes.hasRemaining()) {
          socket.signal().await(socket::isWritable, Signal.FOREVER);
          socket.write(bytes);
        }
      }
    };
  }

  /** There is no half-close, but a simulated close also delivers all that was written. */
  @Override
  public void shutdownOutput() {
    close();
  }

  @Override
  public void close() {
    isClosed = true;
    if (connected != null) {
      connected.close();
    }
  }

  private SimulatedSocket socket() {
    return Objects.requireNonNull(connected, "not connected");
  }

  private static long nanos(int timeoutMillis) {
    return timeoutMillis == 0 ? Signal.FOREVER : TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
  }
}
