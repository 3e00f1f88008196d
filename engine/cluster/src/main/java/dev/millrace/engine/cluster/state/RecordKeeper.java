package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.state.SlotMove.Kind;
import dev.millrace.engine.cluster.state.SlotRecord.Basis;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * With voters, commits each change of the shard's own slots, open slots and config epoch as a
 * {@link SlotRecord}, before anything outside this process depends on it.
 *
 * <p>Other classes change the table. At the end of the executor's round, this class appends the
 * result to the replication stream. Until that is committed, the cluster bus and nodes.conf keep
 * the earlier state. So a former leader, also after a restart, announces only what its successor
 * knows.
 *
 * <p>Owned by: executor thread.
 */
public final class RecordKeeper {
  /** A patience that never ends. */
  public static final long NO_LIMIT = Long.MAX_VALUE / 2;

  /** How a wait for a commit has ended. */
  public enum Result {
    COMMITTED,
    DEPOSED,
    TIMED_OUT
  }

  private static final class Wait {
    final BooleanSupplier isDecided;
    final long deadlineMillis;
    final Consumer<Result> then;

    /** The number of the record that has the decision; unknown until then. */
    long record = Long.MAX_VALUE;

    Wait(BooleanSupplier isDecided, long deadlineMillis, Consumer<Result> then) {
      this.isDecided = isDecided;
      this.deadlineMillis = deadlineMillis;
      this.then = then;
    }
  }

  private final World world;
  private final ClusterView known;
  private final Sender sender;
  private final DurableState durable;
  private final FormerLeaders formerLeaders;
  private final List<Wait> waits = new ArrayList<>();

  private @Nullable SlotRecord written;
  private long writtenCount;
  private long committedCount;
  private long changesSeen;
  private boolean isCheckDue;

  RecordKeeper(
      World world,
      ClusterView known,
      Sender sender,
      DurableState durable,
      FormerLeaders formerLeaders) {
    this.world = world;
    this.known = known;
    this.sender = sender;
    this.durable = durable;
    this.formerLeaders = formerLeaders;
  }

  /** Whether the node's own state in the table is committed. Always true without voters. */
  public boolean isCommitted() {
    Announcement announced = known.announced;
    LeaderState leader = known.leader;
    if (announced == null || !known.self().isMaster()) {
      return true;
    }
    return leader != null
        && committedCount == writtenCount
        && current(leader).equals(announced.record());
  }

  private SlotRecord current(LeaderState leader) {
    return leader.record(known, known.stored.store().replicationId());
  }

  /** Keeps what this node announces as it is, until the next record is committed. */
  public void holdAnnouncement() {
    if (known.announced == null || !known.self().isMaster()) {
      known.announced = known.announcement().frozen();
    }
  }

  /** Notes a change that nodes.conf does not hold. */
  void changed() {
    isCheckDue = true;
  }

  /**
   * Calls {@code then} once a condition holds and the state that fulfils it is committed.
   *
   * @param patienceMillis the longest wait
   */
  public void await(BooleanSupplier isDecided, long patienceMillis, Consumer<Result> then) {
    waits.add(new Wait(isDecided, world.now() + Math.min(patienceMillis, NO_LIMIT), then));
  }

  /** Called between commands, before the replies of a round are sent. */
  public void endOfRound() {
    LeaderState leader = known.leader;
    if (!known.self().isMaster()) {
      known.announced = null;
    } else if (leader != null && (isCheckDue || changesSeen != durable.changes())) {
      write(leader);
    }
    if (!waits.isEmpty()) {
      endWaits();
    }
  }

  private void write(LeaderState leader) {
    RecordStore store = known.stored.store();
    isCheckDue = !store.isWritable();
    changesSeen = durable.changes();
    if (isCheckDue) {
      return;
    }
    // An operator may have assigned the slots of an unfinished move to this node.
    leader.remove(_ -> true, known.self().slots);
    leader.basis = basisOf(leader);
    SlotRecord record = current(leader);
    boolean isUrgent = sender.takeBroadcastWanted();
    if (!record.equals(written)) {
      written = record;
      long number = ++writtenCount;
      store.append(record.text(), () -> committed(leader, record, number, isUrgent));
    }
  }

  private Basis basisOf(LeaderState leader) {
    boolean isBlank =
        leader.basis == Basis.BLANK
            && !known.self().hasSlots()
            && known.slots.open().length == 0
            && leader.moves(Kind::isRequest).isEmpty();
    if (isBlank) {
      return Basis.BLANK;
    }
    return formerLeaders.areAccountedFor() ? Basis.COMPLETE : Basis.PARTIAL;
  }

  private void committed(LeaderState leader, SlotRecord record, long number, boolean isUrgent) {
    if (leader != known.leader) {
      return;
    }
    committedCount = number;
    SlotRecord before = known.announcement().record();
    known.announced = Announcement.of(record);
    durable.changed();
    if (before == null || before.configEpoch() != record.configEpoch()) {
      // A node that restarts with an earlier role or epoch is taken for a restored one.
      durable.saveBeforeSending();
    }
    // As in Redis, ADDSLOTS and BUMPEPOCH wait for the next PING. Meanwhile redis-cli --cluster fix
    // rescues the former owner's keys.
    if (before == null || isUrgent || hasLostSlots(before, record)) {
      sender.broadcastCommitted();
    } else {
      record.negotiation().stream()
          .filter(Predicate.not(before.negotiation()::contains))
          .map(move -> known.masterOf(move.peer()))
          .filter(Objects::nonNull)
          .distinct()
          .forEach(sender::sendPong);
    }
    durable.run();
  }

  private static boolean hasLostSlots(SlotRecord before, SlotRecord now) {
    BitSet lost = (BitSet) before.slots().clone();
    lost.andNot(now.slots());
    return !lost.isEmpty();
  }

  private void endWaits() {
    boolean isWritten = !isCheckDue && changesSeen == durable.changes();
    for (Wait wait : List.copyOf(waits)) {
      if (wait.record == Long.MAX_VALUE && isWritten && wait.isDecided.getAsBoolean()) {
        wait.record = writtenCount;
      }
      if (known.leader == null || !known.self().isMaster()) {
        end(wait, Result.DEPOSED);
      } else if (wait.record <= committedCount) {
        end(wait, Result.COMMITTED);
      } else if (world.now() >= wait.deadlineMillis) {
        end(wait, Result.TIMED_OUT);
      }
    }
  }

  private void end(Wait wait, Result result) {
    waits.remove(wait);
    wait.then.accept(result);
  }

  /** Called when this node stops leading, once its table has nothing uncommitted any more. */
  void deposed() {
    known.announced = null;
    known.leader = null;
    written = null;
    committedCount = writtenCount;
    endWaits();
  }
}
