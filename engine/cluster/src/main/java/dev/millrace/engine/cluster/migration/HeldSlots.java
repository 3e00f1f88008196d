package dev.millrace.engine.cluster.migration;

import dev.millrace.engine.cluster.state.Cluster;
import dev.millrace.engine.cluster.state.Handoffs;
import dev.millrace.engine.cluster.state.SlotRequests;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.command.HeldWrites;
import dev.millrace.engine.pipeline.SlotCheck;
import dev.millrace.engine.protocol.Request;

/**
 * Pauses writes to a slot while its ownership is being transferred.
 *
 * <p>Owned by: executor thread.
 */
public final class HeldSlots implements HeldWrites {
  private final SlotCheck slots;
  private final Handoffs handoffs;
  private final SlotRequests requests;

  /** Pauses the slots that the cluster is handing off, or waiting for. */
  public HeldSlots(SlotCheck slots, Cluster cluster) {
    this.slots = slots;
    handoffs = cluster.handoffs();
    requests = cluster.requests();
  }

  @Override
  public boolean any() {
    return handoffs.isActive() || requests.awaitsAny();
  }

  @Override
  public boolean awaitsSlot(Client client, Request request, Command command) {
    if (!requests.awaitsAny() || !command.accepts(request.argc())) {
      return false;
    }
    int slot = slots.slot(client, request, command);
    return slot >= 0 && requests.awaits(slot);
  }

  /**
   * Whether this write must wait for a slot handoff to end. Scripts and writes without keys wait
   * for every handoff, because they may touch any slot.
   */
  @Override
  public boolean mustWait(Client client, Request request, Command command) {
    int slot = slots.slot(client, request, command);
    if (slot == SlotFinder.NONE || command.has(CommandFlag.NO_MANDATORY_KEYS)) {
      return handoffs.isActive() && !command.has(CommandFlag.PUBSUB);
    }
    return slot >= 0 && handoffs.isPaused(slot);
  }
}
