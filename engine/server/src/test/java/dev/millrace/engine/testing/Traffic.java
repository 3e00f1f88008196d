package dev.millrace.engine.testing;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;

/**
 * Sends pipelined SETs to fill a server or advance its replication offset quickly.
 *
 * <p>The values are random bytes, so they are incompressible.
 */
public final class Traffic {
  private static final int BATCH = 200;

  private Traffic() {}

  /**
   * Writes {@code totalBytes} of values, cycling through {@code keys} keys named {@code prefix:0},
   * {@code prefix:1} and so on. Checks every reply.
   *
   * @return how many writes were acknowledged
   */
  public static long set(int port, String prefix, int keys, int valueBytes, long totalBytes) {
    try (RespClient client = RespClient.connect(port)) {
      return set(client, prefix, keys, valueBytes, totalBytes);
    }
  }

  /** The same on an open connection. */
  public static long set(
      RespClient client, String prefix, int keys, int valueBytes, long totalBytes) {
    SplittableRandom random = new SplittableRandom(prefix.hashCode());
    byte[] value = new byte[valueBytes];
    long writes = Math.ceilDiv(totalBytes, valueBytes);
    for (long done = 0; done < writes; done += BATCH) {
      int batch = (int) Math.min(BATCH, writes - done);
      ByteArrayOutputStream request = new ByteArrayOutputStream(batch * (valueBytes + 64));
      for (int i = 0; i < batch; i++) {
        random.nextBytes(value);
        appendSet(request, prefix + ":" + (done + i) % keys, value);
      }
      client.sendRaw(request.toByteArray());
      for (int i = 0; i < batch; i++) {
        Object reply = client.read();
        if (!"OK".equals(reply)) {
          throw new IllegalStateException("SET was answered with " + RespClient.render(reply));
        }
      }
    }
    return writes;
  }

  private static void appendSet(ByteArrayOutputStream out, String key, byte[] value) {
    out.writeBytes(
        ("*3\r\n$3\r\nSET\r\n$" + key.length() + "\r\n" + key + "\r\n$" + value.length + "\r\n")
            .getBytes(StandardCharsets.US_ASCII));
    out.writeBytes(value);
    out.write('\r');
    out.write('\n');
  }
}
