package dev.millrace.engine.net;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;

/** A raw socket client that represents bytes as ISO-8859-1 strings. */
final class RawClient implements AutoCloseable {
  static final int TIMEOUT_MILLIS = 10_000;

  /** The received text, and whether the server closed the connection. */
  record Answer(String text, boolean closed) {}

  final Socket socket;

  RawClient(int port) throws IOException {
    socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(TIMEOUT_MILLIS);
  }

  static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.ISO_8859_1);
  }

  RawClient send(String text) throws IOException {
    socket.getOutputStream().write(bytes(text));
    return this;
  }

  /** Reads the given number of bytes, or fewer at EOF. */
  String read(int bytes) throws IOException {
    return new String(socket.getInputStream().readNBytes(bytes), StandardCharsets.ISO_8859_1);
  }

  /** Reads until the server closes the connection or sends nothing for {@code silenceMillis}. */
  Answer readRemaining(int silenceMillis) throws IOException {
    socket.setSoTimeout(silenceMillis);
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    byte[] buffer = new byte[65536];
    InputStream in = socket.getInputStream();
    boolean closed = false;
    try {
      int n;
      while ((n = in.read(buffer)) > 0) {
        all.write(buffer, 0, n);
      }
      closed = true;
    } catch (SocketTimeoutException silent) {
      closed = false;
    } catch (SocketException reset) {
      closed = true;
    }
    return new Answer(all.toString(StandardCharsets.ISO_8859_1), closed);
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
