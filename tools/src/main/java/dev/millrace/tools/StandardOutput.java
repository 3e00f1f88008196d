package dev.millrace.tools;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import org.jspecify.annotations.Nullable;

/**
 * Remembers why the output could not be written, which a {@link java.io.PrintWriter} hides.
 *
 * <p>Threads: any.
 */
final class StandardOutput extends FilterOutputStream {
  private volatile @Nullable IOException failure;

  StandardOutput(OutputStream target) {
    super(target);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    try {
      out.write(bytes, offset, length);
    } catch (IOException e) {
      failure = e;
      throw e;
    }
  }

  /**
   * Returns the exit code of a command that has ended with {@code status}: not 0 if output was
   * lost.
   */
  int exitCode(int status, PrintWriter err) {
    IOException lost = failure;
    if (lost == null) {
      return status;
    }
    // A reader such as `head` closes the pipe on purpose.
    if (!"Broken pipe".equals(lost.getMessage())) {
      err.println("millrace: cannot write to standard output: " + lost.getMessage());
    }
    return Math.max(status, 1);
  }
}
