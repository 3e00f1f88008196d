package dev.millrace.engine.testing;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;

/**
 * A client that sends PSYNC over a raw socket. A test can read the replication stream up to any
 * byte and then disconnect, to simulate a broken link.
 *
 * <p>Owned by: the test's thread.
 */
public final class PartialSync implements AutoCloseable {
  private static final int TIMEOUT_SECONDS = 30;
  private static final int RECEIVE_BUFFER_BYTES = 64 * 1024;

  private final Socket socket = new Socket();
  private final InputStream in;
  private final String reply;

  private PartialSync(int port, String id, long offset) throws IOException {
    // A small buffer, so that the server is still sending when the link breaks.
    socket.setReceiveBufferSize(RECEIVE_BUFFER_BYTES);
    socket.setSoTimeout((int) TimeUnit.SECONDS.toMillis(TIMEOUT_SECONDS));
    socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    in = new BufferedInputStream(socket.getInputStream(), RECEIVE_BUFFER_BYTES);
    send("REPLCONF capa psync2\r\n");
    line();
    // PSYNC takes the 1-based offset of the next byte.
    send("PSYNC " + id + " " + (offset + 1) + "\r\n");
    reply = line();
  }

  /**
   * Connects and sends PSYNC, like a replica that has this replication ID and has already received
   * {@code offset} bytes of the replication stream.
   */
  public static PartialSync request(int port, String id, long offset) {
    try {
      return new PartialSync(port, id, offset);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The master's reply to PSYNC, such as {@code +CONTINUE …}. */
  public String reply() {
    return reply;
  }

  /** Reads the next bytes of the replication stream. */
  public byte[] read(int bytes) throws IOException {
    byte[] read = in.readNBytes(bytes);
    if (read.length < bytes) {
      throw new EOFException("the master closed the link after " + read.length + " bytes");
    }
    return read;
  }

  @Override
  public void close() {
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void send(String text) throws IOException {
    socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
  }

  private String line() throws IOException {
    StringBuilder line = new StringBuilder();
    while (true) {
      int next = in.read();
      if (next < 0) {
        throw new EOFException("the master closed the link");
      }
      if (next == '\n' && !line.isEmpty()) {
        return line.toString().strip();
      }
      if (next != '\n' && next != '\r') {
        line.append((char) next);
      }
    }
  }
}
