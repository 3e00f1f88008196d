package dev.millrace.engine.cluster.state;

import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * Carries the MIGRATING and IMPORTING states across a failover. Without them the new master would
 * report migrated keys as missing instead of replying ASK, and create them a second time.
 *
 * <p>A replica records its master's states, and adopts them when it is promoted. The node at the
 * other end of a migration switches to the new master.
 *
 * <p>Owned by: executor thread.
 */
public final class OpenSlots {
  private final Nodes nodes;
  private final SlotTable slots;

  // The master's MIGRATING and IMPORTING slots, each mapped to the ID of the target or source node.
  private final Map<Integer, String> migrating = new TreeMap<>();
  private final Map<Integer, String> importing = new TreeMap<>();

  /** Maps each promoted node's ID to the ID of its former master. */
  private final Map<String, String> predecessors = new HashMap<>();

  OpenSlots(Nodes nodes, SlotTable slots) {
    this.nodes = nodes;
    this.slots = slots;
  }

  /** Records that this node's master is migrating a slot to node {@code id}. */
  public void masterMigrates(int slot, String id) {
    masterClosed(slot);
    migrating.put(slot, id);
  }

  /** Records that this node's master is importing a slot from node {@code id}. */
  public void masterImports(int slot, String id) {
    masterClosed(slot);
    importing.put(slot, id);
  }

  /** Whether this node's master has said that it is migrating a slot. */
  public boolean isMigratedByMaster(int slot) {
    return !migrating.isEmpty() && migrating.containsKey(slot);
  }

  /** Records that a slot is stable on this node's master. */
  public void masterClosed(int slot) {
    migrating.remove(slot);
    importing.remove(slot);
  }

  /** Records that all slots are stable on this node's master. */
  public void masterClosedAll() {
    migrating.clear();
    importing.clear();
  }

  /** Adopts the former master's slot states after this node's promotion. */
  void adopt() {
    Node self = nodes.self();
    migrating.forEach((slot, id) -> {
      Node target = nodes.find(id);
      if (target != null && target.shard() != self && slots.owner(slot) == self) {
        slots.setMigrating(slot, target.shard());
      }
    });
    importing.forEach((slot, id) -> {
      Node source = nodes.find(id);
      if (source != null && source.shard() != self && slots.owner(slot) != self) {
        slots.setImporting(slot, source.shard());
      }
    });
    masterClosedAll();
  }

  /** Records that a replica has become a master, by a failover or by CLUSTER RESET. */
  void promoted(Node node, Node formerMaster) {
    predecessors.keySet().removeIf(id -> nodes.find(id) == null);
    predecessors.put(node.id(), formerMaster.id());
  }

  /**
   * Called when a master claims slots. A newly promoted master inherits its predecessor's
   * migrations.
   */
  void claimedBy(Node master) {
    String predecessor = predecessors.remove(master.id());
    if (predecessor == null) {
      return;
    }
    migrating.replaceAll((_, id) -> id.equals(predecessor) ? master.id() : id);
    importing.replaceAll((_, id) -> id.equals(predecessor) ? master.id() : id);
    Node replaced = nodes.find(predecessor);
    for (int slot = 0; replaced != null && slot < SlotTable.SLOTS; slot++) {
      if (slots.migratingTo(slot) == replaced) {
        slots.setMigrating(slot, master);
      }
      if (slots.importingFrom(slot) == replaced) {
        slots.setImporting(slot, master);
      }
    }
  }
}
