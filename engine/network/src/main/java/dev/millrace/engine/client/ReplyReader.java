package dev.millrace.engine.client;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads RESP2 replies, enforcing {@link ReplyLimits} (law L7). Also reads the plain lines and raw
 * bytes of the replication protocol. Strings hold one byte per char. Throws {@link EOFException} at
 * end of input.
 *
 * <p>Owned by: the reading thread.
 */
public final class ReplyReader {
  private final InputStream in;
  private final String peer;
  private final ReplyLimits limits;

  /**
   * Wraps a buffered stream.
   *
   * @param peer name of the peer in error messages, such as "the master"
   */
  public ReplyReader(InputStream in, String peer, ReplyLimits limits) {
    this.in = in;
    this.peer = peer;
    this.limits = limits;
  }

  /** The next reply. An error reply is returned, not thrown. */
  public Reply read() throws IOException {
    return read(0);
  }

  private Reply read(int depth) throws IOException {
    String line = upToLineFeed();
    if (line.length() < 2 || !line.endsWith("\r")) {
      throw notResp(line);
    }
    String rest = line.substring(1, line.length() - 1);
    return switch (line.charAt(0)) {
      case '+' -> new Reply.Status(rest);
      case '-' -> new Reply.Failure(rest);
      case ':' -> new Reply.Number(number(rest));
      case '$' -> bulk(number(rest));
      case '*' -> items(number(rest), depth);
      default -> throw notResp(line);
    };
  }

  /** Reads between 1 and {@code length} bytes, without allocating. */
  public int read(byte[] into, int offset, int length) throws IOException {
    int count = in.read(into, offset, length);
    if (count < 0) {
      throw closed();
    }
    return count;
  }

  /**
   * Reads the next line, which may be empty, and strips CR and LF. A bare LF is accepted as the
   * terminator.
   */
  public String line() throws IOException {
    return upToLineFeed().replace("\r", "");
  }

  /** Reads exactly {@code bytes} bytes as a string. */
  public String text(long bytes) throws IOException {
    if (bytes > limits.textBytes()) {
      throw tooLarge("a string of more than " + limits.textBytes() + " bytes");
    }
    byte[] text = in.readNBytes((int) bytes);
    if (text.length < bytes) {
      throw closed();
    }
    return new String(text, StandardCharsets.ISO_8859_1);
  }

  /** Discards exactly {@code bytes} bytes. */
  public void skip(long bytes) throws IOException {
    for (long left = bytes; left > 0; left--) {
      nextByte();
    }
  }

  private Reply bulk(long bytes) throws IOException {
    if (bytes < 0) {
      return Reply.Nothing.TEXT;
    }
    String text = text(bytes);
    if (nextByte() != '\r' || nextByte() != '\n') {
      throw notResp("a string without CRLF");
    }
    return new Reply.Text(text);
  }

  private Reply items(long count, int depth) throws IOException {
    if (count < 0) {
      return Reply.Nothing.ITEMS;
    }
    if (count > limits.items()) {
      throw tooLarge("an array of more than " + limits.items() + " items");
    }
    if (depth >= limits.depth()) {
      throw tooLarge("more than " + limits.depth() + " nested arrays");
    }
    List<Reply> all = new ArrayList<>();
    for (long i = 0; i < count; i++) {
      all.add(read(depth + 1));
    }
    return new Reply.Items(all);
  }

  private long number(String text) throws IOException {
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException e) {
      throw new IOException(peer + " sent an invalid number: " + text, e);
    }
  }

  private String upToLineFeed() throws IOException {
    StringBuilder line = new StringBuilder();
    for (int next = nextByte(); next != '\n'; next = nextByte()) {
      if (line.length() == limits.lineBytes()) {
        throw tooLarge("a line of more than " + limits.lineBytes() + " bytes");
      }
      line.append((char) next);
    }
    return line.toString();
  }

  private int nextByte() throws IOException {
    int next = in.read();
    if (next < 0) {
      throw closed();
    }
    return next;
  }

  private EOFException closed() {
    return new EOFException(peer + " closed the connection");
  }

  private IOException tooLarge(String what) {
    return new IOException(peer + " sent " + what);
  }

  private IOException notResp(String what) {
    return new IOException(peer + " sent a reply that is not RESP2: " + what.strip());
  }
}
