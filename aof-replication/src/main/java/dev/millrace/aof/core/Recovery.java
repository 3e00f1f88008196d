package dev.millrace.aof.core;

import dev.millrace.backlog.ReplicationHistory;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of AOF recovery. To rebuild the dataset, load {@link #base}, then apply the stream
 * from {@link #replayFrom} to {@link #end} ({@code SegmentReplay.of}). Recovery does not report
 * which database was last selected, so the next write to the AOF must begin with a SELECT.
 *
 * @param base the newest valid base snapshot; null if the dataset starts empty
 * @param segments the contiguous segments from the base on, in order
 * @param replayFrom offset at which replay starts
 * @param end the AOF's end offset, where appending resumes
 * @param history the replication IDs to use from now on
 * @param fresh true if there was no AOF
 * @param cleanStop true if the server shut down cleanly. After a crash, replicas may have bytes
 *     that this AOF has lost, so a new replication ID always starts at {@link #end} (law L5)
 * @param cutBytes length of the truncated torn tail, usually 0
 * @param tailLost whether fsynced data may be missing at the end. Always true if the ledger is
 *     lost, because recovery needs the ledger to rule that out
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
