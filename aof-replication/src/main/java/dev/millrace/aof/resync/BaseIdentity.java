package dev.millrace.aof.resync;

import dev.millrace.backlog.ReplicationId;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the bytes of one base. The offset alone does not: a rewrite can replace a base at the
 * same offset, and two servers write their keys in different orders.
 *
 * @param id the replication ID under which the base was first announced
 * @param offset where its dataset stands
 * @param bytes the length of its file
 * @param crc32c the checksum of the whole file
 */
public record BaseIdentity(ReplicationId id, long offset, long bytes, int crc32c) {
  private static final Pattern TEXT =
      Pattern.compile("([0-9a-f]{40})-(\\d{1,18})-(\\d{1,18})-([0-9a-f]{8})");

  /** The reverse of {@link #toString}; null for any other text. */
  public static @Nullable BaseIdentity tryParse(String text) {
    Matcher fields = TEXT.matcher(text);
    return fields.matches()
        ? new BaseIdentity(
            ReplicationId.parse(fields.group(1)),
            Long.parseLong(fields.group(2)),
            Long.parseLong(fields.group(3)),
            HexFormat.fromHexDigits(fields.group(4)))
        : null;
  }

  /** Throws unless a file with this length and checksum is the base. */
  public void require(long foundBytes, CRC32C found) throws BaseMismatchException {
    if (foundBytes != bytes || (int) found.getValue() != crc32c) {
      throw new BaseMismatchException(
          "the base at offset %d is corrupt: %d bytes with CRC-32C %08x, expected %d bytes with %08x"
              .formatted(offset, foundBytes, found.getValue(), bytes, crc32c));
    }
  }

  /** As it is sent, and as a file name contains it. */
  @Override
  public String toString() {
    return id + "-" + offset + "-" + bytes + "-" + HexFormat.of().toHexDigits(crc32c);
  }
}
