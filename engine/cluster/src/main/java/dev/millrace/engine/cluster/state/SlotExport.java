package dev.millrace.engine.cluster.state;

import dev.millrace.engine.command.CommandError;
import java.util.BitSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The source node's side of one slot handoff. {@link Handoffs} describes the protocol. */
final class SlotExport {
  private static final Logger LOG = LoggerFactory.getLogger(SlotExport.class);

  private enum Stage {
    PAUSED,
    /** The importing node has reserved a config epoch, and may already have claimed the slots. */
    RESERVED,
    /**
     * The handoff is aborted. This node has taken a greater config epoch to keep the slots, and
     * waits until that epoch is on disk.
     */
    FENCING,
    OVER
  }

  final long importer;
  final BitSet slots;

  /** This node's replication offset when the pause began. */
  final long startOffset;

  private final ClusterView known;
  private final Sender sender;
  private final DurableState durable;
  private Stage stage = Stage.PAUSED;
  private long deadlineMillis;
  private long epoch;

  SlotExport(
      long importer,
      BitSet slots,
      long startOffset,
      ClusterView known,
      Sender sender,
      DurableState durable) {
    this.importer = importer;
    this.startOffset = startOffset;
    this.slots = (BitSet) slots.clone();
    this.known = known;
    this.sender = sender;
    this.durable = durable;
  }

  /**
   * Whether the write pause is still in effect, so the importing node may still claim the slots.
   */
  boolean isOpen() {
    return stage == Stage.PAUSED || stage == Stage.RESERVED;
  }

  void extend(long untilMillis) {
    deadlineMillis = untilMillis;
  }

  /**
   * Records the epoch with which the importing node may claim the slots. Later calls are ignored.
   */
  void reserve(long claimEpoch) {
    if (stage == Stage.PAUSED) {
      if (claimEpoch <= known.self().configEpoch) {
        throw new CommandError("TRYAGAIN the config epoch of this node has changed");
      }
      stage = Stage.RESERVED;
      epoch = claimEpoch;
    }
  }

  void expire(long nowMillis, Runnable onEnd) {
    if (isOpen() && nowMillis >= deadlineMillis) {
      if (slots.intersects(known.self().slots)) {
        LOG.warn("Resuming writes to slots paused for migration: no node took them over in time");
      }
      end(onEnd);
    }
  }

  /**
   * Ends the write pause, after making sure that the importing node can no longer take the slots.
   */
  void end(Runnable onEnd) {
    Runnable finish =
        () -> {
          stage = Stage.OVER;
          onEnd.run();
        };
    if (stage == Stage.RESERVED && slots.intersects(known.self().slots)) {
      stage = Stage.FENCING;
      known.raiseEpochTo(EpochReservation.fence(epoch));
      durable.saveBeforeSending();
      sender.broadcastPong();
      durable.whenSaved(finish);
    } else if (isOpen()) {
      finish.run();
    }
  }
}
