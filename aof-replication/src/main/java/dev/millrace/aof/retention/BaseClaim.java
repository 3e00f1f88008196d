package dev.millrace.aof.retention;

import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a base, and the AOF after it, for a replica that has not loaded it yet.
 *
 * @param holder identifies the replica, also after a restart
 * @param stream the claim on the AOF, at the offset of the base; both lapse together
 */
public record BaseClaim(int holder, Claim stream) {
  private static final Pattern MARKER = Pattern.compile("claim-(\\d{1,18})-([0-9a-f]{8})");

  /** The claim that a file stands for, which does not lapse; null if it is not a marker. */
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

  /** The name of the empty file that carries it across a restart. */
  String marker() {
    return "claim-" + offset() + "-" + HexFormat.of().toHexDigits(holder);
  }
}
