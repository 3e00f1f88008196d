package dev.millrace.engine.changes;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;

/**
 * The parsed options of a stream command, which determine the changes to load. Invalid arguments
 * are ignored here, because the command itself reports them.
 *
 * @param name the command
 * @param streams the index of the STREAMS keyword; 0 if absent
 * @param group the index of XREADGROUP's group name
 * @param count the maximum number of entries; 0 for all
 * @param blockMillis the BLOCK timeout; 0 for no limit, -1 for non-blocking
 * @param claims whether XREADGROUP has the CLAIM option
 */
record StreamArguments(
    String name, int streams, int group, long count, long blockMillis, boolean claims) {
  /** The index of the ID in XGROUP CREATE and XGROUP SETID. */
  static final int GROUP_POSITION = 4;

  private static final long NON_BLOCKING = -1;

  /** No entry of a reply is shorter, so MAXSIZE also limits the changes to load. */
  private static final int ENTRY_BYTES_MIN = 16;

  /** Parses the options of XREAD and XREADGROUP, and the COUNT option of other commands. */
  static StreamArguments of(List<byte[]> all) {
    String name = at(all, 0);
    int streams = 0;
    int group = 0;
    long count = 0;
    long entriesMax = 0;
    long bytesMax = 0;
    long block = NON_BLOCKING;
    boolean claims = false;
    boolean isRead = name.equals("xread") || name.equals("xreadgroup");
    for (int i = isRead ? 1 : all.size(); i < all.size() && streams == 0; i++) {
      switch (at(all, i)) {
        case "count" -> count = Math.max(0, number(all, ++i, 0));
        case "maxcount" -> entriesMax = number(all, ++i, 0);
        case "maxsize" -> bytesMax = number(all, ++i, 0);
        case "block" -> block = number(all, ++i, NON_BLOCKING);
        case "group" -> {
          group = i + 1;
          i += 2;
        }
        case "claim" -> claims = true;
        case "streams" -> streams = i;
        default -> {
          // NOACK, or an invalid option.
        }
      }
    }
    int last = all.size() - 1;
    for (int i = last - 1; !isRead && i > 2 && i >= last - 2; i--) {
      if (at(all, i).equals("count")) {
        count = Math.max(0, number(all, i + 1, 0));
      }
    }
    count = lowerLimit(lowerLimit(count, entriesMax), Math.ceilDiv(bytesMax, ENTRY_BYTES_MIN));
    return new StreamArguments(name, streams, group, count, block, claims);
  }

  private static long lowerLimit(long limit, long other) {
    return other > 0 && (limit == 0 || other < limit) ? other : limit;
  }

  /** Whether a request is XGROUP CREATE or XGROUP SETID. */
  static boolean positionsGroup(List<byte[]> all) {
    return at(all, 0).equals("xgroup")
        && (at(all, 1).equals("create") || at(all, 1).equals("setid"));
  }

  /**
   * Resolves the special ID {@code $}, which stands for the current end of the stream. Returns the
   * request with {@code $} replaced by the ID that {@code now} supplies.
   */
  static List<byte[]> resolveDollar(Supplier<ChangeId> now, List<byte[]> all) {
    StreamArguments options = of(all);
    int id =
        options.name().equals("xread")
            ? options.streams() + 2
            : positionsGroup(all) ? GROUP_POSITION : 0;
    if (!at(all, id).equals("$")) {
      return all;
    }
    List<byte[]> resolved = new ArrayList<>(all);
    resolved.set(id, bytes(now.get()));
    return resolved;
  }

  /** An argument in lower case; empty if the index is out of range. */
  static String at(List<byte[]> all, int index) {
    return index < all.size() ? text(all.get(index)).toLowerCase(Locale.ROOT) : "";
  }

  private static long number(List<byte[]> all, int index, long otherwise) {
    try {
      return Long.parseLong(at(all, index));
    } catch (NumberFormatException e) {
      return otherwise;
    }
  }

  /** Bytes as text, one char each. */
  static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.ISO_8859_1);
  }

  /** The inverse of {@link #text}. */
  static byte[] bytes(Object text) {
    return String.valueOf(text).getBytes(StandardCharsets.ISO_8859_1);
  }
}
