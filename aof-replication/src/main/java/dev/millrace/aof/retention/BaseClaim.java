package dev.millrace.aof.retention;

import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reserves a base snapshot for a replica's full sync. The snapshot and all later segments stay on
 * disk until the replica has loaded the snapshot.
 *
 * @param holder a number that identifies the replica, even across restarts
 * @param stream protects the later segments from deletion. When this {@link Claim} expires, the
 *     snapshot is released too
 */
public record BaseClaim(int holder, Claim stream) {
  private static final Pattern MARKER = Pattern.compile("claim-(\\d{1,18})-([0-9a-f]{8})");

  /**
   * Parses a marker file's name into a non-expiring reservation. Returns null for any other file
   * name.
   */
  static @Nullable BaseClaim ofMarker(String fileName) {
    Matcher fields = MARKER.matcher(fileName);
    return fields.matches()
        ? new BaseClaim(
            HexFormat.fromHexDigits(fields.group(2)),
            Claim.connectedAt(Long.parseLong(fields.group(1))))
        : null;
  }

  /** The offset of the base. */
  public long offset() {
    return stream.offset();
  }

  /** Returns the name of the empty marker file that persists this reservation across a restart. */
  String marker() {
    return "claim-" + offset() + "-" + HexFormat.of().toHexDigits(holder);
  }
}
