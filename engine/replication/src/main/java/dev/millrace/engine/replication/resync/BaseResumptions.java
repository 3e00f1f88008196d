package dev.millrace.engine.replication.resync;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.Pin;
import dev.millrace.aof.resync.BaseIdentity;
import dev.millrace.aof.resync.BasePart;
import dev.millrace.aof.resync.ResumePolicy;
import dev.millrace.aof.resync.ResyncDecision;
import dev.millrace.aof.resync.ResyncSources;
import dev.millrace.aof.transfer.BaseFile;
import dev.millrace.aof.transfer.GrowingBase;
import dev.millrace.aof.transfer.ReplicationCounters;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.persistence.stream.CurrentAof;
import dev.millrace.engine.replication.attached.Replica;
import dev.millrace.engine.replication.attached.ReplicaSender;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The master's side of resuming an interrupted full sync. Tells a replica which base snapshot it is
 * receiving, and finds that snapshot again when the replica reconnects with a partial copy. {@link
 * BasePart} has the wire format.
 *
 * <p>Owned by: executor thread.
 */
final class BaseResumptions {
  /**
   * How a full sync is served.
   *
   * @param rest the remainder of the snapshot, which the caller must close; null if the replica
   *     needs a whole snapshot
   */
  record Result(ResyncDecision decision, @Nullable BaseFile rest) {}

  private final CurrentAof aof;
  private final Supplier<@Nullable GrowingBase> growing;
  private final Supplier<ReplicationHistory> history;
  private final UnloadedBases unloaded;
  private final ReplicationCounters counters;

  BaseResumptions(
      CurrentAof aof,
      Supplier<@Nullable GrowingBase> growing,
      Supplier<ReplicationHistory> history,
      UnloadedBases unloaded,
      ReplicationCounters counters) {
    this.aof = aof;
    this.growing = growing;
    this.history = history;
    this.unloaded = unloaded;
    this.counters = counters;
  }

  /**
   * Decides whether a full sync can continue from the partial snapshot that the replica already
   * has.
   */
  Result decide(Replica replica, ResyncDecision full, ResyncSources sources) {
    BasePart part = replica.options().partialBase();
    if (part == null
        || !replica.options().resumesBases()
        || !replica.options().wantsWholeDataset()) {
      return new Result(full, null);
    }
    BaseFile held = pinned(part);
    ResyncDecision decision =
        held == null
            ? ResumePolicy.decide(full, part, null, sources)
            : decide(full, part, held, sources);
    if (held != null && decision.rule() == ResyncDecision.Rule.BASE_RESUMED) {
      counters.resumedBase();
      return new Result(decision, held.after(part));
    }
    if (held != null) {
      held.close();
    }
    return new Result(decision, null);
  }

  /** The rest of the replica's partial base, if that lies after {@code offset} and may resume. */
  @Nullable BaseFile resumedAfter(
      long offset, Replica replica, ResyncDecision decision, ResyncSources sources) {
    BasePart part = replica.options().partialBase();
    return part == null || part.base().offset() <= offset
        ? null
        : decide(replica, decision, sources).rest();
  }

  private static ResyncDecision decide(
      ResyncDecision full, BasePart part, BaseFile held, ResyncSources sources) {
    BaseIdentity identity = held.identityUnder(part.base().id());
    GrowingBase base = held.growing();
    if (base != null) {
      // A new base would be as large as this one, whatever the size of the last complete one.
      return ResumePolicy.decide(
          full, part, identity, sources.withSnapshotBytes(base.datasetBytes()));
    }
    BasePart exact =
        identity != null && held.completes(part) ? new BasePart(identity, part.position()) : part;
    return ResumePolicy.decide(full, exact, identity, sources);
  }

  /** The growing base if the part is from that, or else the complete base at the part's offset. */
  private @Nullable BaseFile pinned(BasePart part) {
    if (!aof.isRunning()) {
      return null;
    }
    SegmentedLog open = aof.require();
    long offset = part.base().offset();
    GrowingBase next = growing.get();
    if (next != null
        && part.base().equals(next.identityUnder(part.base().id()))
        && part.position() <= next.bytes()) {
      Pin pin = open.pinForReader(offset);
      return pin == null ? null : BaseFile.of(next, pin);
    }
    for (BaseInfo base : open.bases()) {
      if (base.offset() == offset) {
        Pin pin = open.pinForReader(offset);
        return pin == null ? null : BaseFile.of(open, base, pin);
      }
    }
    return null;
  }

  /**
   * Makes a snapshot transfer resumable: tells the replica which base snapshot it will get, and
   * retains that snapshot on disk. Does nothing if the replica cannot resume transfers.
   *
   * @param sender the sender that will transfer the snapshot; in a dual-channel sync, it belongs to
   *     the RDB connection
   * @return the part of the snapshot to send
   */
  BaseFile announce(Replica replica, ReplicaSender sender, BaseFile base) {
    BaseIdentity identity = base.identityUnder(history.get().id());
    if (identity == null || !replica.options().resumesBases()) {
      return base;
    }
    BasePart start = Objects.requireNonNullElse(base.start(), new BasePart(identity, 0));
    sender.sendLine(start.announcement());
    unloaded.announced(replica, base.offset());
    return base.after(start);
  }

  /**
   * Records that an RDB-only client was sent its whole snapshot. Such a client never sends an ACK.
   */
  void delivered(Replica client, long offset) {
    unloaded.loaded(client, offset);
  }
}
