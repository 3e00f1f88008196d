package dev.millrace.aof.transfer;

import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A base that a replica can fetch beside its partial resync, so that it need not execute the stream
 * up to that offset. The master takes no snapshot for it.
 *
 * <pre>
 *   REPLCONF base-after ‹offset›    +‹offset› ‹bytes› of the newest base, or +NONE if that is not later
 *   PSYNC ? ‹offset + 1› BASE       as in the {@link SegmentProtocol}, with this line and no times
 * </pre>
 *
 * <p>The base itself names its replication ID, which the replica checks (law L5).
 */
public record BaseOffer(long offset, long bytes) {
  public static final String DESCRIBE = "base-after";
  public static final String SEND = "base";

  private static final Pattern LINE = Pattern.compile("\\+(\\d{1,18}) (\\d{1,18})( .*)?");

  /** Formats the offer, without the leading {@code +}. */
  public String text() {
    return offset + " " + bytes;
  }

  /** Parses a reply; null if the master has no such base. */
  public static @Nullable BaseOffer parse(String line) throws IOException {
    Matcher fields = LINE.matcher(line);
    if (fields.matches()) {
      return new BaseOffer(Long.parseLong(fields.group(1)), Long.parseLong(fields.group(2)));
    }
    if (line.equals("+" + SegmentProtocol.NONE)) {
      return null;
    }
    throw new IOException("the master replied " + line);
  }
}
