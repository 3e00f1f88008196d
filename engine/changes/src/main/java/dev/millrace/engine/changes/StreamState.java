package dev.millrace.engine.changes;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The part of the change stream's state that is not in the AOF. It is saved to a file and sent to
 * replicas.
 *
 * <p>The encoding is a text header line followed by the consumer groups. In the current format 2,
 * the header holds all other fields of this record. In the older format 1, it holds only the
 * replication ID.
 *
 * @param history the replication ID that the offsets belong to
 * @param origin whether the dataset is known to have been empty at offset 0
 * @param quiet the ranges of the replication stream that contain no changes; see {@link
 *     QuietRanges}
 * @param groups the DUMP payload of a stream that has the consumer groups and no entries
 */
@SuppressWarnings("ArrayRecordComponent") // States are never compared.
record StreamState(String history, Origin origin, List<Range> quiet, byte[] groups) {
  /** The prefix of every encoded state. */
  static final String MARKER = "millrace-change-stream ";

  private static final int FIRST_RANGE = 4;

  /** Whether the dataset is known to have been empty at offset 0. */
  enum Origin {
    EMPTY,
    UNKNOWN
  }

  /**
   * A change-free range of the replication stream: no change begins strictly between the two
   * offsets.
   */
  record Range(long from, long until) {}

  byte[] encode() {
    StringBuilder text = new StringBuilder(MARKER + "2 " + history + " " + origin);
    quiet.forEach(range -> text.append(' ').append(range.from()).append(' ').append(range.until()));
    byte[] line = StreamArguments.bytes(text.append('\n'));
    byte[] content = Arrays.copyOf(line, line.length + groups.length);
    System.arraycopy(groups, 0, content, line.length, groups.length);
    return content;
  }

  static StreamState decode(byte[] content) throws IOException {
    int lineEnd = StreamArguments.text(content).indexOf('\n');
    String line = StreamArguments.text(Arrays.copyOf(content, Math.max(0, lineEnd)));
    List<String> fields = List.of(line.split(" "));
    byte[] groups = Arrays.copyOfRange(content, lineEnd + 1, content.length);
    if (line.startsWith(MARKER + "1 ") && fields.size() == 3) {
      return new StreamState(fields.get(2), Origin.UNKNOWN, List.of(), groups);
    }
    if (!line.startsWith(MARKER + "2 ") || fields.size() % 2 != 0) {
      throw new IOException("the format is not one that this version supports");
    }
    try {
      List<Range> quiet = new ArrayList<>();
      for (int i = FIRST_RANGE; i < fields.size(); i += 2) {
        quiet.add(new Range(Long.parseLong(fields.get(i)), Long.parseLong(fields.get(i + 1))));
      }
      return new StreamState(fields.get(2), Origin.valueOf(fields.get(3)), quiet, groups);
    } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
      throw new IOException("the first line is corrupt", e);
    }
  }
}
