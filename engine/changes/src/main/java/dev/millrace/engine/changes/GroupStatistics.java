package dev.millrace.engine.changes;

import dev.millrace.engine.admin.info.InfoWriter;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;

/**
 * The consumer group statistics for INFO. Owned by: no single thread; the mutable fields are
 * volatile.
 */
final class GroupStatistics {
  private static final Pattern UNSAFE = Pattern.compile("[^!-~]|[%,]");

  private final byte[] name;
  private volatile List<Groups.Progress> last = List.of();
  private volatile LongSupplier end = () -> 0;

  GroupStatistics(byte[] name) {
    this.name = name;
  }

  /**
   * Publishes the groups' current progress.
   *
   * @param visibleEnd supplies the offset up to which changes are visible
   */
  void set(List<Groups.Progress> groups, LongSupplier visibleEnd) {
    last = groups;
    end = visibleEnd;
  }

  /** Writes the Changes section of INFO. */
  void write(InfoWriter out) {
    List<Groups.Progress> groups = last;
    long now = end.getAsLong();
    out.field("change_stream_key", percentEncode(StreamArguments.text(name)));
    out.field("change_stream_offset", now);
    out.field("change_stream_groups", groups.size());
    for (int i = 0; i < groups.size(); i++) {
      Groups.Group group = groups.get(i).group();
      out.field(
          "change_stream_group" + i,
          "name="
              + percentEncode(group.name())
              + ",consumers="
              + group.consumers()
              + ",pending="
              + group.pending()
              + ",last="
              + group.last().offset()
              + ",behind_bytes="
              + groups.get(i).behindBytes());
    }
  }

  /**
   * Percent-encodes a name, so that it cannot break an INFO line and different names stay distinct.
   */
  static String percentEncode(String text) {
    return UNSAFE
        .matcher(text)
        .replaceAll(unsafe -> "%%%02X".formatted((int) unsafe.group().charAt(0)));
  }
}
