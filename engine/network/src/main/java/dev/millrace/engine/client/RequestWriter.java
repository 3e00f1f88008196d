package dev.millrace.engine.client;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Writes RESP commands, either whole or in chunks if an argument is too large for the heap. Output
 * may stay buffered until {@link #flush}.
 *
 * <p>Threads: one at a time.
 */
public final class RequestWriter {
  private static final byte[] LINE_END = {'\r', '\n'};

  private final OutputStream out;

  public RequestWriter(OutputStream out) {
    this.out = out;
  }

  /** Encodes one command as RESP. */
  public static byte[] encode(Charset charset, List<String> arguments) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try {
      new RequestWriter(bytes).command(charset, arguments);
    } catch (IOException e) {
      throw new UncheckedIOException("writing to memory cannot fail", e);
    }
    return bytes.toByteArray();
  }

  /** Writes one command with string arguments. */
  public void command(Charset charset, List<String> arguments) throws IOException {
    beginCommand(arguments.size());
    for (String argument : arguments) {
      argument(argument.getBytes(charset));
    }
  }

  /** Writes one command. */
  public void command(List<byte[]> arguments) throws IOException {
    beginCommand(arguments.size());
    for (byte[] argument : arguments) {
      argument(argument);
    }
  }

  /** Writes a command header. The argument count includes the command name. */
  public void beginCommand(int arguments) throws IOException {
    header('*', arguments);
  }

  /** Writes one argument. */
  public void argument(byte[] argument) throws IOException {
    beginArgument(argument.length);
    out.write(argument);
    endArgument();
  }

  /** Starts an argument. Write its bytes with {@link #raw}, then call {@link #endArgument}. */
  public void beginArgument(long bytes) throws IOException {
    header('$', bytes);
  }

  /** Ends an argument. */
  public void endArgument() throws IOException {
    out.write(LINE_END);
  }

  /** Writes bytes without RESP framing. */
  public void raw(byte[] bytes, int offset, int length) throws IOException {
    out.write(bytes, offset, length);
  }

  /** Sends the buffered output. */
  public void flush() throws IOException {
    out.flush();
  }

  private void header(char type, long count) throws IOException {
    out.write((type + Long.toString(count) + "\r\n").getBytes(StandardCharsets.US_ASCII));
  }
}
