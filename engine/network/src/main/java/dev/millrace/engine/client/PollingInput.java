package dev.millrace.engine.client;

import dev.millrace.backlog.Environment;
import java.io.IOException;
import java.io.InputStream;
import java.net.SocketTimeoutException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * An input stream whose read timeout can change during a read. The socket itself has a short
 * timeout, and reads are retried until the currently configured limit is reached. A change of
 * {@code repl-timeout} therefore also applies to a read that is already blocked.
 *
 * <p>Owned by: the reading thread.
 */
final class PollingInput extends InputStream {
  private final Environment environment;
  private final InputStream in;
  private final LongSupplier timeoutMillis;

  PollingInput(Environment environment, InputStream in, LongSupplier timeoutMillis) {
    this.environment = environment;
    this.in = in;
    this.timeoutMillis = timeoutMillis;
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] into, int offset, int length) throws IOException {
    long startNanos = environment.nanoTime();
    while (true) {
      try {
        return in.read(into, offset, length);
      } catch (SocketTimeoutException e) {
        long silentNanos = environment.nanoTime() - startNanos;
        if (silentNanos >= TimeUnit.MILLISECONDS.toNanos(timeoutMillis.getAsLong())) {
          throw e;
        }
      }
    }
  }

  @Override
  public int available() throws IOException {
    return in.available();
  }
}
