package dev.millrace.aof.format;

import dev.millrace.backlog.ReplicationId;
import java.util.Optional;

/**
 * The name of a file that keeps a part of the stream which was given up, because the master that is
 * followed goes on from before it.
 *
 * <pre>
 *   cut-‹the ID it was written under›-‹from›-‹to›.aof
 * </pre>
 *
 * <p>No log has it any more: neither a start nor retention touches it.
 *
 * @param id the ID that the stream went under at its end
 * @param from replication offset of its first byte
 * @param to offset just past its last one
 */
public record CutName(ReplicationId id, long from, long to) {
  private static final String PREFIX = "cut-";
  private static final String SUFFIX = ".aof";

  /** The file's name inside the log's directory. */
  public String fileName() {
    return PREFIX + id + '-' + from + '-' + to + SUFFIX;
  }

  /** The part a file name stands for; empty when the file is none. */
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
