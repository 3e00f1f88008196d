package dev.millrace.engine.replication.command;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.SegmentInfo;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.replication.resync.ReplicaLinks;
import java.util.List;

/** Writes the reply to MILLRACE LOG. */
final class LogFilesReply {
  private static final int FIELDS = 6;

  private LogFilesReply() {}

  /** All offsets are replication offsets. Without an AOF, the file lists are empty. */
  static void write(ReplyWriter reply, ReplicaLinks replication) {
    SegmentedLog log = replication.aof().current();
    reply.map(FIELDS);
    field(reply, "offset", replication.offset());
    field(reply, "memory-from", replication.backlogRange().start());
    field(reply, "written", log == null ? 0 : log.writtenOffset());
    field(reply, "durable", log == null ? 0 : log.durableOffset());
    reply.bulk("bases");
    List<BaseInfo> bases = log == null ? List.of() : log.bases();
    reply.array(bases.size());
    for (BaseInfo base : bases) {
      reply.map(2);
      field(reply, "offset", base.offset());
      field(reply, "bytes", base.bytes());
    }
    reply.bulk("segments");
    List<SegmentInfo> segments = log == null ? List.of() : log.segments();
    reply.array(segments.size());
    for (SegmentInfo segment : segments) {
      reply.map(2);
      field(reply, "from", segment.range().start());
      field(reply, "to", segment.range().end());
    }
  }

  private static void field(ReplyWriter reply, String name, long value) {
    reply.bulk(name);
    reply.integer(value);
  }
}
