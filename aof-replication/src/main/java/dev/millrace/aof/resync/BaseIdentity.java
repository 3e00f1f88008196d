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
 * <p>A base that is announced while it is being written has no length or checksum yet. Its identity
 * is <em>provisional</em>: the checksum covers only the head of the file, which holds a random
 * number. The receiver learns the rest from a {@link BaseTrailer}.
 *
 * @param id the master's replication ID when this snapshot was first announced to the replica
 * @param offset the replication offset of the snapshot
 * @param bytes the length of the file; if provisional, the memory that the dataset takes, which is
 *     usually more
 * @param crc32c the checksum of the part of the file that {@code scope} names
 */
public record BaseIdentity(ReplicationId id, long offset, long bytes, int crc32c, Scope scope) {
  /** The number of bytes that the checksum of a provisional identity covers. */
  public static final int HEAD_BYTES = 512;

  private static final String HEAD_SUFFIX = "-head";
  private static final Pattern TEXT =
      Pattern.compile("([0-9a-f]{40})-(\\d{1,18})-(\\d{1,18})-([0-9a-f]{8})(" + HEAD_SUFFIX + ")?");

  /** What the checksum covers. */
  public enum Scope {
    WHOLE,
    HEAD
  }

  /** Identifies a complete base. */
  public BaseIdentity(ReplicationId id, long offset, long bytes, int crc32c) {
    this(id, offset, bytes, crc32c, Scope.WHOLE);
  }

  public boolean isProvisional() {
    return scope == Scope.HEAD;
  }

  /** Parses the output of {@link #toString}. Returns null for any other text. */
  public static @Nullable BaseIdentity tryParse(String text) {
    Matcher fields = TEXT.matcher(text);
    return fields.matches()
        ? new BaseIdentity(
            ReplicationId.parse(fields.group(1)),
            Long.parseLong(fields.group(2)),
            Long.parseLong(fields.group(3)),
            HexFormat.fromHexDigits(fields.group(4)),
            fields.group(5) == null ? Scope.WHOLE : Scope.HEAD)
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
    String text = id + "-" + offset + "-" + bytes + "-" + HexFormat.of().toHexDigits(crc32c);
    return isProvisional() ? text + HEAD_SUFFIX : text;
  }
}
