package dev.millrace.engine.client;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;

/**
 * Lets one read return all TLS records that have arrived. Java's socket returns only one, so a
 * replica would apply its stream in batches of 16 KB.
 *
 * <p>A read that fails loses what it had decrypted, so a timeout must end the connection.
 *
 * <p>Owned by: the reading thread.
 */
final class ArrivedRecordsInput extends FilterInputStream {
  /**
   * With its header (RFC 5246, 6.2.3). Fewer bytes may be a part, for whose rest a read would wait.
   */
  private static final int RECORD_BYTES_MAX = 5 + (16 << 10) + 2048;

  private final InputStream encrypted;

  ArrivedRecordsInput(InputStream decrypted, InputStream encrypted) {
    super(decrypted);
    this.encrypted = encrypted;
  }

  @Override
  public int read(byte[] into, int offset, int length) throws IOException {
    int last = in.read(into, offset, length);
    int total = last;
    while (last > 0 && total < length && encrypted.available() >= RECORD_BYTES_MAX) {
      last = in.read(into, offset + total, length - total);
      total += Math.max(0, last);
    }
    return total;
  }
}
