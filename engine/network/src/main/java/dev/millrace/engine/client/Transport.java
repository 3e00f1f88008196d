package dev.millrace.engine.client;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.net.Machine;
import dev.millrace.engine.net.SocketLayer;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Socket options: TLS, buffer size and timeouts. Immutable. */
public final class Transport {
  /** The buffered streams of one socket. */
  record Streams(InputStream in, OutputStream out) {}

  private final Machine machine;
  private final SocketLayer layer;
  private final int bufferBytes;
  private final boolean keepAlive;
  private final int readMillis;
  private final @Nullable LongSupplier dynamicTimeoutMillis;

  private Transport(
      Machine machine,
      SocketLayer layer,
      int bufferBytes,
      boolean keepAlive,
      int readMillis,
      @Nullable LongSupplier dynamicTimeoutMillis) {
    this.machine = machine;
    this.layer = layer;
    this.bufferBytes = bufferBytes;
    this.keepAlive = keepAlive;
    this.readMillis = readMillis;
    this.dynamicTimeoutMillis = dynamicTimeoutMillis;
  }

  /** Plain TCP with a buffer of this size in each direction; reads never time out. */
  public static Transport plain(int bufferBytes) {
    return over(connected -> connected, bufferBytes);
  }

  /** Like {@link #plain}, but wraps the socket in the given layer, such as TLS. */
  public static Transport over(SocketLayer layer, int bufferBytes) {
    return new Transport(Machine.SYSTEM, layer, bufferBytes, false, 0, null);
  }

  /** Returns a copy with TCP keepalive enabled. */
  public Transport withKeepAlive() {
    return new Transport(machine, layer, bufferBytes, true, readMillis, dynamicTimeoutMillis);
  }

  /** Returns a copy with a fixed read timeout. */
  public Transport withReadTimeout(int millis) {
    return new Transport(machine, layer, bufferBytes, keepAlive, millis, null);
  }

  /**
   * Returns a copy with a dynamic read timeout. A new timeout also applies to a read that is
   * already blocked.
   *
   * @param pollMillis how often a blocked read checks the current timeout.
   */
  public Transport withReadTimeout(LongSupplier millis, int pollMillis) {
    return new Transport(machine, layer, bufferBytes, keepAlive, pollMillis, millis);
  }

  Streams open(Socket connected) throws IOException {
    connected.setTcpNoDelay(true);
    connected.setKeepAlive(keepAlive);
    // A TLS handshake is not polled, so each of its reads may take the whole timeout.
    long handshakeMillis =
        dynamicTimeoutMillis == null ? readMillis : dynamicTimeoutMillis.getAsLong();
    connected.setSoTimeout(Math.clamp(handshakeMillis, 0, Integer.MAX_VALUE));
    Socket layered = layer.over(connected);
    connected.setSoTimeout(readMillis);
    InputStream in = layered.getInputStream();
    if (dynamicTimeoutMillis != null) {
      in = new PollingInput(machine.environment(), in, dynamicTimeoutMillis);
      if (!layered.equals(connected)) {
        in = new ArrivedRecordsInput(in, connected.getInputStream());
      }
    }
    return new Streams(
        new BufferedInputStream(in, bufferBytes),
        new BufferedOutputStream(layered.getOutputStream(), bufferBytes));
  }

  /**
   * Returns a copy that uses the given machine's sockets and clock instead of {@link
   * Machine#SYSTEM}.
   */
  public Transport on(Machine other) {
    return new Transport(other, layer, bufferBytes, keepAlive, readMillis, dynamicTimeoutMillis);
  }

  Environment environment() {
    return machine.environment();
  }

  Socket newSocket() {
    return machine.network().newSocket();
  }
}
