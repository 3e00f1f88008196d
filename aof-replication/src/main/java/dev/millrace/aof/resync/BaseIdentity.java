package dev.millrace.aof.resync;

import dev.millrace.backlog.ReplicationId;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the exact content of a base snapshot file. The replication offset alone is not enough,
 * because two snapshots of the same data can differ in their bytes. For example, an AOF rewrite may
 * have replaced the file, or another server may have written the keys in a different order.
 *
 * @param id the master's replication ID when this snapshot was first announced to the replica
 * @param offset the replication offset of the snapshot
 * @param bytes the length of the file
 * @param crc32c the checksum of the whole file
 */
public record BaseIdentity(ReplicationId id, long offset, long bytes, int crc32c) {
  private static final Pattern TEXT =
      Pattern.compile("([0-9a-f]{40})-(\\d{1,18})-(\\d{1,18})-([0-9a-f]{8})");

  /** Parses the output of {@link #toString}. Returns null for any other text. */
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

  /** Throws unless the given length and checksum match this base. */
  public void require(long foundBytes, CRC32C found) throws BaseMismatchException {
    if (foundBytes != bytes || (int) found.getValue() != crc32c) {
      throw new BaseMismatchException(
          "the base at offset %d is corrupt: %d bytes with CRC-32C %08x, expected %d bytes with %08x"
              .formatted(offset, foundBytes, found.getValue(), bytes, crc32c));
    }
  }

  /** Returns the text form used in the replication protocol and in file names. */
  @Override
  public String toString() {
    return id + "-" + offset + "-" + bytes + "-" + HexFormat.of().toHexDigits(crc32c);
  }
}
