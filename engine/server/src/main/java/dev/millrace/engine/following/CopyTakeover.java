package dev.millrace.engine.following;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.core.Loading;
import dev.millrace.engine.core.ReplicaCondition;
import dev.millrace.engine.core.ReplicaCondition.Origin;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.keyspace.UserData;
import dev.millrace.engine.persistence.LogKeeper;
import dev.millrace.engine.replication.Replication;
import java.io.IOException;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The executor's half of a {@link FullSync} and of a {@link Rollback}: what clients get meanwhile,
 * and the step in which dataset, stream and history become the master's, or an earlier state.
 *
 * <p>Owned by: executor thread, but for what says otherwise.
 */
final class CopyTakeover {
  /** What became of a try to take over. */
  enum Exchange {
    DONE,
    /** The stream's readers have something to do yet: it is to be tried again. */
    NOT_YET,
    /** Another master is followed by now, or none. */
    GIVEN_UP
  }

  private final CurrentLink link;
  private final Loading loading;
  private final MasterStreamQueue queue;
  private final ReplicaPosition position;
  private final ReplicaCondition condition;
  private final DatasetExchange datasets;
  private final LogKeeper keeper;
  private final BooleanSupplier isLogInUse;

  private final Replication replication;
  private final LongSupplier clock;

  /**
   * Nothing is taken over yet.
   *
   * @param isLogInUse whether somebody beside the journal is at work on the log
   */
  CopyTakeover(
      CurrentLink link,
      Loading loading,
      MasterStreamQueue queue,
      ReplicaPosition position,
      DatasetExchange datasets,
      LogKeeper keeper,
      BooleanSupplier isLogInUse,
      Replication replication,
      LongSupplier clock) {
    this.link = link;
    this.loading = loading;
    this.queue = queue;
    this.position = position;
    this.condition = position.condition();
    this.datasets = datasets;
    this.keeper = keeper;
    this.isLogInUse = isLogInUse;

    this.replication = replication;
    this.clock = clock;
  }

  /** Whether what is served is an earlier state of what a master of that ID has. */
  boolean isOfHistory(ReplicationId id) {
    long here = replication.offset();
    return !condition.isDiverged()
        && here > 0
        && id.equals(replication.history().nameOfStream(here));
  }

  /** A dataset is coming; false when the link is not ours any more. */
  boolean beginLoading(MasterLink from, Loading.Kind kind, long bytes) {
    if (!link.is(from)) {
      return false;
    }
    queue.applyAll();
    loading.begin(kind, bytes, clock.getAsLong());
    return true;
  }

  /**
   * The dataset there is will go back to an earlier state; false when the link is not ours any
   * more. No snapshot is taken of it from here on.
   */
  boolean beginGoingBack(MasterLink from, Loading.Kind kind) {
    boolean ours = beginLoading(from, kind, -1);
    if (ours) {
      datasets.settle();
    }
    return ours;
  }

  /** Whether nobody beside the journal is at work on the log. */
  boolean isLogFree() {
    return !isLogInUse.getAsBoolean();
  }

  /** How much of it has been read, and how much memory its keys take. On the link's thread. */
  void progressed(long bytes, long memory) {
    loading.progressed(bytes, memory);
  }

  /**
   * The dataset goes at once; what comes next takes its place, or nothing does.
   *
   * @param nothing takes over the memory
   */
  boolean empty(MasterLink from, IncomingDataset nothing, long bytes) {
    if (!beginLoading(from, Loading.Kind.BLOCKING, bytes)) {
      return false;
    }
    replication.closeReplicas();
    datasets.exchange(nothing, List.of());
    position.endDelay();
    condition.diverged();
    return true;
  }

  /** Has Lua there before libraries need it. On the link's thread. */
  void loadLua() throws IOException {
    datasets.loadLua();
  }

  /**
   * What was received is whole: the stream stops, so that the log can be replaced.
   *
   * @param known the log that has the dataset as a draft, or null
   * @return why it cannot be taken over, or null
   */
  @Nullable String beginSwitch(
      MasterLink from, @Nullable SegmentedLog known, List<byte[]> sources) {
    if (!link.is(from)) {
      return "this server no longer replicates from that master";
    }
    if (!keeper.isStill(known)) {
      return "an AOF was started in the meantime from a different dataset";
    }
    String refusal = datasets.refusal(sources);
    if (refusal != null) {
      return "the dataset contains a function library that cannot be loaded: "
          + UserData.forLog(refusal);
    }
    queue.applyAll();
    position.endDelay();
    replication.closeReplicas();
    datasets.settle();
    return null;
  }

  /** Begins the change of the log; null while others are at work on the one there is. */
  LogKeeper.@Nullable Change beginChange() {
    return isLogInUse.getAsBoolean() ? null : keeper.beginSwitch();
  }

  /** Whether no thread is at work on the former AOF any more. */
  boolean isFormerAtRest(LogKeeper.Change change) {
    return !isLogInUse.getAsBoolean() && change.hasJournalEnded();
  }

  /**
   * The log is about to begin with it. Until {@link #switchTo} ours is not what the log holds: who
   * is made a master meanwhile begins the log anew, who follows another asks it for everything.
   *
   * @return false when another master is followed by now, or none
   */
  boolean leaveFormer(MasterLink from) {
    boolean ours = link.is(from);
    if (ours) {
      condition.diverged();
    }
    return ours;
  }

  /** Whether the former AOF still leads to the dataset, although its switch is cancelled. */
  boolean mayFormerContinue() {
    return !condition.isDiverged();
  }

  /** The log goes with it by now: the dataset and its offset in the master's history are ours. */
  Exchange switchTo(MasterLink from, LogKeeper.Change change, DatasetSwitch.Next next) {
    if (!link.is(from)) {

      return Exchange.GIVEN_UP;
    }
    if (!change.isDrained()) {
      return Exchange.NOT_YET;
    }
    datasets.exchange(next.content(), next.libraries());
    condition.replaced(next.incomplete() ? Origin.NO_KEYS : Origin.ALL_KEYS);
    change.restartStream(next.offset(), next.database());
    replication.history(next.history());
    position.adaptDelay();
    queue.restart();
    from.acks().applied(next.offset());
    loading.end();
    return Exchange.DONE;
  }

  /** The loading is over, well or not. */
  void endLoading(MasterLink from) {
    if (link.is(from)) {
      loading.end();
    }
  }
}
