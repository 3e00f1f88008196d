package dev.millrace.aof.retention;

import dev.millrace.aof.core.Catalog;
import dev.millrace.aof.core.Edit;
import dev.millrace.aof.core.Segment;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The retention of an AOF in memory, which keeps only what its replicas need now. */
final class MemoryRetirement extends Retirement {
  MemoryRetirement(Catalog log) {
    super(log);
  }

  @Override
  void retireUnneededBases(Edit edit) throws IOException {
    edit.deleteUnpinnedBases();
  }

  @Override
  boolean retireNext(Edit edit, long freeBytes) {
    long written = log.writtenOffset();
    Segment[] all = log.segments();
    Retention.Reason reason = reason(all, written, freeBytes);
    return reason != null
        && retireOldestSegment(
            edit, reason, Retention.exceedsMemoryLimit(all[0].end(written), written));
  }

  @Override
  Retention.@Nullable Reason reason(Segment[] all, long written, long freeBytes) {
    return Retention.reasonToRetireInMemory(all, written, log.environment().monotonicMillis());
  }

  @Override
  @Nullable Headroom headroom(long offset, long end, long roomBytes) {
    return null;
  }

  @Override
  @Nullable Headroom headroom(Claim claim, long end, long roomBytes) {
    return claim.isConnected() ? Retention.headroomInMemory(claim.offset(), end) : null;
  }
}
