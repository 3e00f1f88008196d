package dev.millrace.engine.cluster.state;

import dev.millrace.engine.command.CommandError;
import java.util.BitSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The source's side of one handoff; {@link Handoffs} describes the protocol. */
final class SlotExport {
  private static final Logger LOG = LoggerFactory.getLogger(SlotExport.class);

  private enum Stage {
    PAUSED,
    /** The importer has an epoch, and may have claimed the slots with it. */
    RESERVED,
    /** This node keeps the slots under a greater epoch, which is being written to disk. */
    FENCING,
    OVER
  }

  final long importer;
  final BitSet slots;
  private final Knowledge known;
  private final Sender sender;
  private final DurableState durable;
  private Stage stage = Stage.PAUSED;
  private long deadlineMillis;
  private long epoch;

  SlotExport(long importer, BitSet slots, Knowledge known, Sender sender, DurableState durable) {
    this.importer = importer;
    this.slots = (BitSet) slots.clone();
    this.known = known;
    this.sender = sender;
    this.durable = durable;
  }

  /** Whether the pause is still unbroken, so that the importer may still claim the slots. */
  boolean isOpen() {
    return stage == Stage.PAUSED || stage == Stage.RESERVED;
  }

  void extend(long untilMillis) {
    deadlineMillis = untilMillis;
  }

  /** The importer may claim the slots with this epoch; only the first call counts. */
  void reserve(long claimEpoch) {
    if (stage == Stage.PAUSED) {
      if (claimEpoch <= known.self().configEpoch) {
        throw new CommandError("TRYAGAIN the config epoch of this node has changed");
      }
      stage = Stage.RESERVED;
      epoch = claimEpoch;
    }
  }

  void expire(long nowMillis, Runnable whenOver) {
    if (isOpen() && nowMillis >= deadlineMillis) {
      if (slots.intersects(known.self().slots)) {
        LOG.warn("Resuming writes to slots paused for migration: no node took them over in time");
      }
      end(whenOver);
    }
  }

  /** Resumes writes, once no claim with the reserved epoch can succeed any more. */
  void end(Runnable whenOver) {
    Runnable over =
        () -> {
          stage = Stage.OVER;
          whenOver.run();
        };
    if (stage == Stage.RESERVED && slots.intersects(known.self().slots)) {
      stage = Stage.FENCING;
      known.raiseEpochTo(EpochReservation.fence(epoch));
      durable.promised();
      sender.tellAll();
      durable.whenKept(over);
    } else if (isOpen()) {
      over.run();
    }
  }
}
