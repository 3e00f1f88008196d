package dev.millrace.engine.replication;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.core.SegmentInfo;
import dev.millrace.aof.resync.BaseFirstTerms;
import dev.millrace.aof.transfer.LinkCompression;
import dev.millrace.aof.transfer.ReplicationCounters;
import dev.millrace.backlog.OffsetRange;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.admin.info.InfoSection;
import dev.millrace.engine.admin.info.InfoWriter;
import dev.millrace.engine.admin.info.ReplicaLine;
import dev.millrace.engine.admin.info.ReplicationStatus;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.persistence.stream.WriteTimes;
import dev.millrace.engine.replication.absent.Coverage;
import dev.millrace.engine.replication.attached.MinReplicas;
import dev.millrace.engine.replication.attached.Replica;
import dev.millrace.engine.replication.attached.ReplicaSender;
import dev.millrace.engine.replication.attached.ResyncAudit;
import dev.millrace.engine.replication.command.MillraceCommand;
import dev.millrace.engine.replication.forecast.AbsenceWatch;
import dev.millrace.engine.replication.forecast.Lag;
import dev.millrace.engine.replication.forecast.LagWatch;
import dev.millrace.engine.replication.resync.ReplicaLinks;
import dev.millrace.engine.replication.role.Failover;
import dev.millrace.engine.replication.role.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * The data for INFO REPLICATION: the stream, the replicas, and the AOF they are served from.
 *
 * <p>Owned by: executor thread.
 */
final class ReplicationFacts implements ReplicationStatus {
  private static final String NO_ID = "0".repeat(ReplicationId.LENGTH);

  private final ReplicaLinks replication;
  private final AbsenceWatch absences;
  private final LagWatch lags;
  private final Failover failover;
  private final MinReplicas minReplicas;
  private final Role role;
  private final InfoSection.Fields master;
  private final WriteTimes times;
  private final LongSupplier clockMillis;
  private final Call call;

  ReplicationFacts(
      ReplicaLinks replication,
      AbsenceWatch absences,
      LagWatch lags,
      MinReplicas minReplicas,
      Failover failover,
      Role role,
      InfoSection.Fields master,
      WriteTimes times,
      Dataset dataset) {
    this.times = times;
    this.replication = replication;
    this.absences = absences;
    this.lags = lags;
    this.failover = failover;
    this.minReplicas = minReplicas;
    this.role = role;
    this.master = master;
    this.clockMillis = dataset.clock;
    this.call = dataset.call;
  }

  @Override
  public boolean isReplica() {
    return role.isReplica();
  }

  @Override
  public void writeMaster(InfoWriter out) {
    master.write(out);
  }

  @Override
  public List<ReplicaLine> replicas() {
    List<ReplicaLine> lines = new ArrayList<>();
    long now = clockMillis.getAsLong();
    for (Replica replica : replication.replicas().attached()) {
      String plain =
          "ip="
              + replica.address()
              + ",port="
              + replica.options().listeningPort()
              + ",state="
              + replica.state().label()
              + ",offset="
              + replica.ackOffset()
              + ",lag="
              + replica.lagSeconds(now);
      lines.add(new ReplicaLine(plain, additions(replica, now), replica.isServer()));
    }
    return lines;
  }

  private String additions(Replica replica, long now) {
    Lag lag = lags.of(replica, now);
    return ",source="
        + replica.source()
        + ",lag_bytes="
        + lag.bytes()
        + ",lag_seconds="
        + lag.millis() / 1000
        + ",left_bytes="
        + lag.headroom().bytes()
        + ",left_seconds="
        + lag.remainingSeconds()
        + ",catch_up_seconds="
        + lags.catchUpSeconds(replica, now)
        + compressionFields(replica)
        + returnField(replica);
  }

  private static String returnField(Replica replica) {
    if (replica.isLoadingBaseFirst()) {
      return ",returning=loading";
    }
    return replica.gapStart() == BaseFirstTerms.NO_GAP ? "" : ",returning=fetching";
  }

  private static String compressionFields(Replica replica) {
    ReplicaSender sender = replica.sender();
    LinkCompression compression = sender == null ? null : sender.compression();
    return compression == null ? "" : compression.infoFields();
  }

  @Override
  public int goodReplicas() {
    return minReplicas.isOn() ? minReplicas.goodCount(clockMillis.getAsLong()) : -1;
  }

  @Override
  public String failoverState() {
    return failover.state().label();
  }

  @Override
  public String id() {
    return replication.history().id().toString();
  }

  @Override
  public String secondId() {
    ReplicationId previous = replication.history().previousId();
    return previous == null ? NO_ID : previous.toString();
  }

  @Override
  public long offset() {
    return replication.offset();
  }

  @Override
  public long secondOffset() {
    ReplicationHistory history = replication.history();
    return history.previousId() == null ? -1 : history.previousValidUpTo() + 1;
  }

  @Override
  public long backlogFirstByte() {
    return replication.backlogRange().start() + 1;
  }

  @Override
  public long backlogBytes() {
    return replication.backlogRange().lengthBytes();
  }

  @Override
  public void writeAofFields(InfoWriter out) {
    ReplicationCounters sent = replication.counters();
    out.field(ReplicationStatus.IDS_FIELD, 1 + replication.history().earlier().size());
    out.field("changes_since_load", call.changesSinceLoad());
    SegmentedLog open = replication.segments();
    if (open != null) {
      OffsetRange held = open.held();
      out.field("log_first_byte_offset", held.start() + 1);
      out.field("log_written_offset", open.writtenOffset());
      out.field("log_durable_offset", open.durableOffset());
      writeSegments(out, open.segments());
      out.field("log_retention_bytes", open.isInMemory() ? 0 : open.retention().retentionBytes());
      out.field("log_oldest_restorable_offset", open.oldestRestorableOffset());
      out.field("log_oldest_restorable_time", times.oldestRestorableSeconds());
    }
    out.field("repl_bytes_from_backlog", sent.backlogBytes());
    out.field("repl_bytes_from_log", sent.logBytes());
    out.field("repl_bytes_from_base", sent.baseBytes());
    out.field("repl_compressed_plain_bytes", sent.compressedPlainBytes());
    out.field("repl_compressed_sent_bytes", sent.compressedSentBytes());
    out.field("repl_compressed_stored_bytes", sent.storedFrameBytes());
    out.field("repl_resumed_bases", sent.resumedBases());
    out.field("repl_transfers", sent.transfers());
    out.field("repl_transfer_microseconds", sent.transferNanos() / 1000);
    out.field("repl_demotions", sent.demotions());
    if (!isReplica()) {
      Coverage.COMPLETE.write(out, Coverage.FetchState.NONE);
    }
    absences.writeInfo(out, clockMillis.getAsLong());
    ResyncAudit.Entry last = replication.audit().last();
    if (last != null) {
      out.field("last_resync", last.decision().explanation());
      out.field("last_resync_result", MillraceCommand.summary(last));
    }
  }

  private static void writeSegments(InfoWriter out, List<SegmentInfo> segments) {
    int compressed = 0;
    long plainBytes = 0;
    long storedBytes = 0;
    for (SegmentInfo segment : segments) {
      compressed += segment.isCompressed() ? 1 : 0;
      plainBytes += segment.range().lengthBytes();
      storedBytes += segment.storedBytes();
    }
    out.field("log_segments", segments.size());
    out.field("log_compressed_segments", compressed);
    out.field("log_plain_bytes", plainBytes);
    out.field("log_stored_bytes", storedBytes);
  }
}
