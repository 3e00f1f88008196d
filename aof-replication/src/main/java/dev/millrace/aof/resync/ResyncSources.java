package dev.millrace.aof.resync;

import dev.millrace.aof.retention.RetentionLimit;
import dev.millrace.backlog.OffsetRange;
import dev.millrace.backlog.ReplicationHistory;
import org.jspecify.annotations.Nullable;

/**
 * What a master can bring a replica up to date from, at the moment of a resync decision: the
 * backlog, the AOF or a snapshot.
 *
 * @param history this server's histories
 * @param end offset where the stream ends now
 * @param backlog what memory holds; null when there is no backlog
 * @param log what the disk holds and may serve; null when no log is kept
 * @param logLimit why the disk holds no more than that
 * @param snapshotBytes about how many bytes a full sync would send; 0 when unknown
 * @param maxGapPercent a gap served from the log may cost this much of a snapshot; 0 for any
 */
public record ResyncSources(
    ReplicationHistory history,
    long end,
    @Nullable OffsetRange backlog,
    @Nullable OffsetRange log,
    RetentionLimit logLimit,
    long snapshotBytes,
    int maxGapPercent) {}
