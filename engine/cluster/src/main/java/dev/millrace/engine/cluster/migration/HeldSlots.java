package dev.millrace.engine.cluster.migration;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.command.HeldWrites;
import dev.millrace.engine.pipeline.SlotCheck;
import dev.millrace.engine.protocol.Request;
import java.util.BitSet;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Slots whose writes wait at the source, for the last of them is on its way to the master that gets
 * the slots. Clients who wait look again when the slots are gone, or when the time is over.
 *
 * <p>Owned by: executor thread.
 */
public final class HeldSlots implements HeldWrites {
  /** The longest that anybody may ask for. */
  static final long MILLIS_MAX = 1_000;

  private static final Logger LOG = LoggerFactory.getLogger(HeldSlots.class);

  private final SlotCheck slots;
  private final Runnable lookAgain;
  private BitSet held = new BitSet();
  private long endNanos;

  /**
   * None yet.
   *
   * @param lookAgain has those who wait look again
   */
  public HeldSlots(SlotCheck slots, Runnable lookAgain) {
    this.slots = slots;
    this.lookAgain = lookAgain;
  }

  @Override
  public boolean any() {
    return !held.isEmpty();
  }

  /** What names no key may write to any. */
  @Override
  public boolean has(Client client, Request request, Command command) {
    int slot = slots.slot(client, request, command);
    return slot == SlotFinder.NONE ? !command.has(CommandFlag.PUBSUB) : slot >= 0 && held.get(slot);
  }

  void hold(BitSet slots, long millis) {
    held = (BitSet) slots.clone();
    endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
  }

  /** Slots are another master's: who waits for them is sent there. */
  public void left(BitSet gone) {
    if (held.intersects(gone)) {
      release();
    }
  }

  void release() {
    if (any()) {
      held = new BitSet();
      lookAgain.run();
    }
  }

  /** Looks at the time, ten times a second. */
  public void tick() {
    if (any() && System.nanoTime() - endNanos >= 0) {
      LOG.warn(
          "Resuming writes to slots that were paused for migration: no node took them over in time");
      release();
    }
  }
}
