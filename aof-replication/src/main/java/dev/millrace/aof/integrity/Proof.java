package dev.millrace.aof.integrity;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.OptionalInt;

/**
 * The {@code PING crc32c:<8 hex digits>} that precedes each long command of the replication stream,
 * with that command's checksum (decision 0054). A sector that a power cut has lost reads as zeros,
 * and inside a value those are valid RESP. A shorter command cannot hide a whole sector.
 *
 * <p>Stateless; any thread.
 */
public final class Proof {

  /** The least that a disk writes as a whole. Only longer commands need a proof. */
  public static final int SECTOR_BYTES = 512;

  /** How the argument of the {@code PING} begins. */
  public static final String TAG = "crc32c:";

  private static final int DIGITS = 8;
  private static final String HEAD = "*2\r\n$4\r\nPING\r\n$15\r\n" + TAG;
  private static final byte[] BLANK =
      (HEAD + "0".repeat(DIGITS) + "\r\n").getBytes(StandardCharsets.US_ASCII);

  /** The length of every proof. */
  public static final int BYTES = BLANK.length;

  private Proof() {}

  /** A buffer for {@link #fill}. */
  public static byte[] blank() {
    return BLANK.clone();
  }

  /** Makes a {@link #blank} the proof of a command with this checksum. */
  public static void fill(byte[] proof, int crc32c) {
    for (int i = 0; i < DIGITS; i++) {
      proof[HEAD.length() + i] = (byte) Character.forDigit(crc32c >>> (28 - 4 * i) & 0xf, 16);
    }
  }

  /** The checksum in a command; empty if it is not a proof. */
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
