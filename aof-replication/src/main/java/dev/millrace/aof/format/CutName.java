package dev.millrace.aof.format;

import dev.millrace.backlog.ReplicationId;
import java.util.Optional;

/**
 * The name of a file that preserves the writes discarded by a rollback.
 *
 * <pre>
 *   cut-‹replication ID›-‹from›-‹to›.aof
 * </pre>
 *
 * <p>The file is not part of the AOF: recovery and retention ignore it.
 *
 * @param id the replication ID at the end of the discarded range
 * @param from replication offset of the first byte
 * @param to offset just past the last byte
 */
public record CutName(ReplicationId id, long from, long to) {
  private static final String PREFIX = "cut-";
  private static final String SUFFIX = ".aof";

  /** The file name within the AOF directory. */
  public String fileName() {
    return PREFIX + id + '-' + from + '-' + to + SUFFIX;
  }

  /** Parses a file name; returns empty if it does not match the pattern. */
  public static Optional<CutName> parse(String fileName) {
    int idEnd = PREFIX.length() + ReplicationId.LENGTH;
    int end = fileName.length() - SUFFIX.length();
    int dash = fileName.lastIndexOf('-');
    if (!fileName.startsWith(PREFIX)
        || !fileName.endsWith(SUFFIX)
        || dash <= idEnd
        || fileName.charAt(idEnd) != '-') {
      return Optional.empty();
    }
    ReplicationId id = ReplicationId.tryParse(fileName.substring(PREFIX.length(), idEnd));
    long from = SegmentName.parseOffset(fileName, idEnd + 1, dash);
    long to = SegmentName.parseOffset(fileName, dash + 1, end);
    return id == null || from < 0 || to < from
        ? Optional.empty()
        : Optional.of(new CutName(id, from, to));
  }

  @Override
  public String toString() {
    return fileName();
  }
}
