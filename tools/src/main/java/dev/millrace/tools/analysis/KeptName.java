package dev.millrace.tools.analysis;

import dev.millrace.engine.memory.Memory;
import java.nio.charset.StandardCharsets;

/**
 * A key name as stored for a report of the top keys. Long names are truncated to limit memory use
 * (law L7).
 *
 * @param length the length of the whole name
 */
record KeptName(String head, int length) {
  private static final int BYTES_MAX = 1024;

  static KeptName of(long address, int length) {
    byte[] head = Memory.bytes(address, Math.min(length, BYTES_MAX));
    return new KeptName(new String(head, StandardCharsets.ISO_8859_1), length);
  }

  @Override
  public String toString() {
    return ReportOptions.printable(head)
        + (length > BYTES_MAX ? "... (" + (length - BYTES_MAX) + " more bytes)" : "");
  }
}
