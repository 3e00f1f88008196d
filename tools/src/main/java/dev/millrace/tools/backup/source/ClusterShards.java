package dev.millrace.tools.backup.source;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.tools.aof.Location;
import dev.millrace.tools.aof.ShardList;
import dev.millrace.tools.aof.ShardList.Shard;
import dev.millrace.tools.aof.Timeline;
import dev.millrace.tools.backup.source.MasterPolls.Report;
import dev.millrace.tools.backup.target.Destination;
import dev.millrace.tools.restore.LostShard;
import dev.millrace.tools.restore.ShardSlots;
import dev.millrace.tools.restore.SlotHistory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a backup's {@link ShardList} and {@link SlotHistory} up to date. The list stores the node
 * IDs of each shard. After a failover, the new master is recognized by its ID, so the shard keeps
 * its subdirectory.
 *
 * <p>Owned by: the thread that supervises the shards.
 */
public final class ClusterShards {
  /**
   * The longest time between two calls of {@link #update} that still counts as continuous
   * monitoring. During a longer gap, a node could fail and come back unnoticed.
   */
  private static final long UPDATE_GAP_MILLIS_MAX = 10_000;

  private final Destination destination;
  private @Nullable SlotHistory history;
  private @Nullable IOException saveFailure;
  private long updatedMillis;
  private boolean retires = true;

  public ClusterShards(Destination destination) {
    this.destination = destination;
  }

  /**
   * Whether the nodes belong to a different cluster than the one in the backup. They do if they
   * have no node ID in common with the backup's current shards. Returns false if the backup has no
   * shards yet.
   */
  boolean isAnotherCluster(List<ClusterNode> nodes) throws IOException {
    List<Shard> shards = destination.shards();
    return !shards.isEmpty()
        && shards.stream()
            .allMatch(shard -> shard.isGone() || Collections.disjoint(shard.nodes(), idsOf(nodes)));
  }

  private static Set<String> idsOf(List<ClusterNode> nodes) {
    return nodes.stream().map(ClusterNode::id).collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Call this once the backups have ended: keys that a shard hands over later are only in its own.
   */
  public void stopRetiring() {
    retires = false;
  }

  /** Throws if the last {@link #update} could not save the slots. The next one tries again. */
  public void requireSaved() throws IOException {
    if (saveFailure != null) {
      throw new IOException("cannot save the slots: " + FileErrors.of(saveFailure), saveFailure);
    }
  }

  /** As below, for a poll that took no time. */
  public Map<String, ClusterNode> update(
      List<ClusterNode> nodes, Map<String, Report> reports, long nowMillis) throws IOException {
    return update(nodes, reports, nowMillis, nowMillis);
  }

  /**
   * Groups the nodes into shards, and saves those with their slots. Returns the masters to back up,
   * by the shard's name.
   *
   * <p>A new master is backed up as soon as it imports a slot. It is listed only once it may have
   * keys, so that no restore depends on an import that came to nothing.
   *
   * @param reports what the masters that replied say of themselves, by node ID
   * @param askedMillis when the poll began. What it did not see happened later, and what it saw
   *     happened by {@code nowMillis}
   */
  Map<String, ClusterNode> update(
      List<ClusterNode> nodes, Map<String, Report> reports, long askedMillis, long nowMillis)
      throws IOException {
    history = history == null ? SlotHistory.of(destination.stored()) : history;
    Map<String, ShardSlots> formerSlots = history.newest();
    Map<String, ShardSlots> slots = new TreeMap<>();
    SlotImports imports = new SlotImports(reports);
    List<Shard> before = destination.shards();
    List<Shard> unmatched = new ArrayList<>(before);
    List<Shard> shards = new ArrayList<>();
    Map<String, ClusterNode> masters = new TreeMap<>();
    // Owners come first: after a failover, the dead master is still listed, without slots.
    for (ClusterNode master :
        nodes.stream()
            .filter(node -> node.is("master"))
            .sorted(Comparator.comparing(node -> !node.hasSlots()))
            .toList()) {
      Set<String> members = idsOf(master.withReplicasAmong(nodes));
      Shard known = shardOf(master, members, unmatched);
      ShardSlots former =
          formerSlots.getOrDefault(known == null ? "" : known.name(), ShardSlots.NONE);
      BitSet imported = imports.take(master, withFailed(members, known, nodes), former.imported());
      boolean isNew = known == null || known.isGone();
      if (!master.hasSlots() && (imported.isEmpty() || (isNew && !master.isUp()))) {
        continue;
      }
      if (retires
          && known != null
          && !reports.containsKey(master.id())
          && !master.hasSlots()
          && imports.areClosed(imported)
          && !destination.stored().resolve(known.name()).holdsDataset()) {
        // Only the operator can tell whether this target has got keys, so it is not settled.
        unmatched.remove(known);
        shards.add(new Shard(known.name(), known.absentUntil(), nowMillis, members));
        continue;
      }
      Shard shard =
          known == null || hasEnded(known, nowMillis)
              ? new Shard(newName(master, before), lastSeenMillis(before), 0, members)
              : new Shard(known.name(), known.absentUntil(), 0, members);
      masters.put(shard.name(), master);
      boolean isListed = unmatched.removeIf(old -> old.name().equals(shard.name()));
      if (isListed || master.hasSlots() || imports.mayHaveKeys(master)) {
        shards.add(shard);
        slots.put(shard.name(), new ShardSlots(master.slots(), imported));
      }
    }
    shards.addAll(retires ? retire(unmatched, nodes, nowMillis) : unmatched);
    shards.sort(Comparator.comparing(Shard::name));
    if (!shards.equals(before)) {
      destination.saveShards(shards);
    }
    if (!slots.equals(formerSlots)) {
      history = history.with(slots, lastSeenMillis(before), nowMillis);
    }
    if (!slots.equals(formerSlots) || saveFailure != null) {
      save(history);
    }
    updatedMillis = askedMillis;
    return masters;
  }

  /** A failure must not keep the backup from following a failover. */
  private void save(SlotHistory slots) {
    try {
      destination.save("", SlotHistory.FILE, slots.text());
      saveFailure = null;
    } catch (IOException e) {
      saveFailure = e;
    }
  }

  /** Adds a shard's failed nodes, because a source goes on naming the target's former master. */
  private static Set<String> withFailed(
      Set<String> members, @Nullable Shard known, List<ClusterNode> nodes) {
    Set<String> ids = new TreeSet<>(known == null ? Set.of() : known.nodes());
    ids.removeAll(idsOf(nodes.stream().filter(ClusterNode::isUp).toList()));
    ids.addAll(members);
    return ids;
  }

  /**
   * Finds a master's shard, preferring the one that had slots last. A node can be listed twice:
   * when its shard loses all slots, the node becomes a replica in another shard.
   */
  private static @Nullable Shard shardOf(
      ClusterNode master, Set<String> members, List<Shard> shards) {
    return shards.stream()
        .filter(shard -> shard.nodes().contains(master.id()))
        .max(Comparator.comparingLong(shard -> shard.isGone() ? shard.goneSince() : Long.MAX_VALUE))
        .or(() ->
            shards.stream()
                .filter(shard -> !shard.isGone() && members.containsAll(shard.nodes()))
                .findFirst())
        .orElse(null);
  }

  /**
   * Whether a shard gave up its keys a while ago. Its nodes then return as a new shard, or restores
   * to the time in between would need a backup of them.
   */
  private boolean hasEnded(Shard shard, long nowMillis) throws IOException {
    return shard.isGone()
        && nowMillis - shard.goneSince() > UPDATE_GAP_MILLIS_MAX
        && LostShard.isSettled(destination.stored(), shard, nowMillis);
  }

  /** Returns the shards as gone, and settles those whose keys are no longer needed. */
  private List<Shard> retire(List<Shard> unmatched, List<ClusterNode> nodes, long nowMillis)
      throws IOException {
    List<Shard> shards = new ArrayList<>();
    boolean isReplaced = isAnotherCluster(nodes);
    if (isReplaced) {
      String earlier =
          Objects.requireNonNullElse(destination.stored().text(ShardList.REPLACED), "");
      destination.save("", ShardList.REPLACED, earlier + nowMillis + "\n");
    }
    for (Shard gone : unmatched) {
      if (!gone.isGone() && (isReplaced || hasHandedOver(gone, nodes, nowMillis))) {
        destination.save(gone.name(), LostShard.SETTLED, nowMillis + "\n");
      }
      shards.add(
          gone.isGone()
              ? gone
              : new Shard(gone.name(), gone.absentUntil(), nowMillis, gone.nodes()));
    }
    return shards;
  }

  /**
   * Whether a shard that has just lost its slots migrated them away, rather than failed. A
   * migration is assumed if all of the shard's nodes are up and the previous {@link #update} was
   * recent.
   */
  private boolean hasHandedOver(Shard shard, List<ClusterNode> nodes, long nowMillis) {
    return nowMillis - updatedMillis <= UPDATE_GAP_MILLIS_MAX
        && idsOf(nodes.stream().filter(ClusterNode::isUp).toList()).containsAll(shard.nodes());
  }

  /**
   * Returns when the shard list was last known to be complete; 0 if never. Normally that is the
   * time of the previous {@link #update}. After a restart of this process, it is estimated: each
   * current shard's backup has an end time, and the earliest one is used.
   */
  private long lastSeenMillis(List<Shard> shards) throws IOException {
    if (updatedMillis != 0) {
      return updatedMillis;
    }
    List<Long> ends = new ArrayList<>();
    for (Shard shard : shards) {
      Location stored = destination.stored().resolve(shard.name());
      if (!shard.isGone() && stored.holdsDataset()) {
        ends.add(Timeline.latestMillis(stored.timeline().branches()));
      }
    }
    return ends.isEmpty() ? 0 : Collections.min(ends);
  }

  private static String newName(ClusterNode master, List<Shard> taken) {
    String name = "shard-" + master.id().substring(0, 8);
    return taken.stream().anyMatch(shard -> shard.name().equals(name))
        ? name + "_" + taken.size()
        : name;
  }
}
