package dev.millrace.engine.warmup;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;

/**
 * A connection that finds the end of each reply, in RESP2 or RESP3, and keeps nothing of it.
 *
 * <p>Owned by: one thread.
 */
final class DialogueClient implements AutoCloseable {
  private static final int BUFFER_BYTES = 2048;

  private final Socket socket;
  private final InputStream in;
  private final OutputStream out;

  DialogueClient(Socket socket) throws IOException {
    this.socket = socket;
    this.in = new BufferedInputStream(socket.getInputStream(), BUFFER_BYTES);
    this.out = socket.getOutputStream();
  }

  void send(byte[] requests, int length) throws IOException {
    out.write(requests, 0, length);
  }

  /** Reads so many replies or messages. Returns false if there was an error among them. */
  boolean skipReplies(int count) throws IOException {
    boolean hasError = false;
    for (long left = count; left > 0; left--) {
      int type = next();
      long length = restOfLine();
      switch (type) {
        case '-' -> hasError = true;
        case '$', '=' -> in.skipNBytes(length < 0 ? 0 : length + 2);
        case '*', '~', '>' -> left += Math.max(0, length);
        case '%' -> left += 2 * length;
        default -> {}
      }
    }
    return !hasError;
  }

  /**
   * Returns the length in a header, or -1 for a null. For other lines the result has no meaning.
   */
  private long restOfLine() throws IOException {
    long length = 0;
    for (int next = next(); next != '\r'; next = next()) {
      length = next == '-' || length < 0 ? -1 : 10 * length + next - '0';
    }
    int _ = next();
    return length;
  }

  private int next() throws IOException {
    int next = in.read();
    if (next < 0) {
      throw new EOFException("the temporary server has closed a connection");
    }
    return next;
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
