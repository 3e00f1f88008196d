package dev.millrace.aof.integrity;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.OptionalInt;

/**
 * An in-stream checksum: the command {@code PING crc32c:<8 hex digits>}, which precedes each long
 * command in the replication stream (decision 0054).
 *
 * <p>A disk sector lost in a power cut reads as zeros. If that sector lies entirely inside a value,
 * the command is still valid RESP, so only a checksum reveals the loss. Short commands need no
 * checksum: their values are smaller than a sector, so a lost sector breaks the RESP syntax.
 *
 * <p>Stateless; any thread.
 */
public final class CommandChecksum {

  /**
   * The size of a disk sector, the smallest unit that a disk writes atomically. Only longer
   * commands need a checksum, because in a shorter command a lost sector breaks the RESP syntax.
   */
  public static final int SECTOR_BYTES = 512;

  /** The prefix of the {@code PING} argument that carries the checksum. */
  public static final String TAG = "crc32c:";

  private static final int DIGITS = 8;
  private static final String HEAD = "*2\r\n$4\r\nPING\r\n$15\r\n" + TAG;
  private static final byte[] BLANK =
      (HEAD + "0".repeat(DIGITS) + "\r\n").getBytes(StandardCharsets.US_ASCII);

  /** The fixed length of the encoded checksum {@code PING}. */
  public static final int BYTES = BLANK.length;

  private CommandChecksum() {}

  /**
   * Returns the encoded command {@code PING crc32c:00000000}. {@link #fill} replaces the zeros with
   * the real checksum.
   */
  public static byte[] blank() {
    return BLANK.clone();
  }

  /** Writes a checksum into a buffer returned by {@link #blank}. */
  public static void fill(byte[] checksum, int crc32c) {
    for (int i = 0; i < DIGITS; i++) {
      checksum[HEAD.length() + i] = (byte) Character.forDigit(crc32c >>> (28 - 4 * i) & 0xf, 16);
    }
  }

  /** Extracts the value from a checksum {@code PING}. Returns empty for any other command. */
  public static OptionalInt checksumIn(MemorySegment command) {
    if (command.byteSize() != BYTES) {
      return OptionalInt.empty();
    }
    byte[] bytes = command.toArray(ValueLayout.JAVA_BYTE);
    String digits = new String(bytes, HEAD.length(), DIGITS, StandardCharsets.ISO_8859_1);
    return Arrays.equals(bytes, 0, HEAD.length(), BLANK, 0, HEAD.length())
            && digits.chars().allMatch(HexFormat::isHexDigit)
        ? OptionalInt.of(HexFormat.fromHexDigits(digits))
        : OptionalInt.empty();
  }
}
