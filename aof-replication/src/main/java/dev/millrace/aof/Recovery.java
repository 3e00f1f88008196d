package dev.millrace.aof;

import dev.millrace.backlog.ReplicationHistory;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of AOF recovery. To rebuild the dataset, load {@link #base}, then apply the stream
 * from {@link #replayFrom} to {@link #end} ({@link SegmentReplay#of}). The selected database is not
 * preserved, so the next appended bytes must begin with a SELECT.
 *
 * @param base the newest valid base snapshot; null if the dataset starts empty
 * @param segments the contiguous segments from the base on, in order
 * @param replayFrom offset at which replay starts
 * @param end the AOF's end offset, where appending resumes
 * @param history the replication IDs to use from now on
 * @param fresh true if there was no AOF
 * @param cleanStop true if the server shut down cleanly; otherwise a new ID always starts at {@link
 *     #end}, because bytes already sent to replicas may be lost (law L5)
 * @param cutBytes length of the truncated torn tail, usually 0
 * @param tailLost whether fsynced data is missing at the end; also true if the ledger is lost,
 *     because missing data cannot be detected then
 * @param report messages for the operator, one line each
 */
public record Recovery(
    @Nullable BaseInfo base,
    List<SegmentInfo> segments,
    long replayFrom,
    long end,
    ReplicationHistory history,
    boolean fresh,
    boolean cleanStop,
    long cutBytes,
    boolean tailLost,
    List<String> report) {
  public Recovery {
    segments = List.copyOf(segments);
    report = List.copyOf(report);
  }
}
