package dev.millrace.tools.backup;

import dev.millrace.tools.aof.Location;
import dev.millrace.tools.aof.LostShard;
import dev.millrace.tools.aof.ShardList;
import dev.millrace.tools.aof.ShardList.Shard;
import dev.millrace.tools.aof.Timeline;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Keeps a backup's {@link ShardList} up to date. The list stores the node IDs of each shard. After
 * a failover, the new master is recognized by its ID, so the shard keeps its subdirectory.
 *
 * <p>Owned by: the thread that supervises the shards.
 */
final class ClusterShards {
  /**
   * The longest time between two calls of {@link #update} that still counts as continuous
   * monitoring. During a longer gap, a node could fail and come back unnoticed.
   */
  private static final long UPDATE_GAP_MILLIS_MAX = 10_000;

  /** A line of CLUSTER NODES. */
  record Node(String id, String address, String masterId, boolean hasSlots, boolean isUp) {
    List<Node> withReplicasAmong(List<Node> nodes) {
      return nodes.stream().filter(node -> node.id.equals(id) || node.masterId.equals(id)).toList();
    }
  }

  private final Destination destination;
  private long updatedMillis;

  ClusterShards(Destination destination) {
    this.destination = destination;
  }

  static List<Node> parse(String clusterNodes) {
    return clusterNodes
        .lines()
        .map(line -> line.split(" ", -1))
        .filter(fields -> fields.length >= 8 && !fields[2].contains("handshake"))
        .map(fields ->
            new Node(
                fields[0],
                fields[1].replaceAll("@.*", ""),
                fields[3],
                fields.length > 8 && !fields[8].isEmpty(),
                fields[7].equals("connected") && !fields[2].matches(".*(\\bfail\\b|noaddr).*")))
        .toList();
  }

  /**
   * Whether the nodes belong to a different cluster than the one in the backup. They do if they
   * have no node ID in common with the backup's current shards. Returns false if the backup has no
   * shards yet.
   */
  boolean isAnotherCluster(List<Node> nodes) throws IOException {
    List<Shard> shards = destination.shards();
    return !shards.isEmpty()
        && shards.stream()
            .allMatch(shard -> shard.isGone() || Collections.disjoint(shard.nodes(), idsOf(nodes)));
  }

  private static Set<String> idsOf(List<Node> nodes) {
    return nodes.stream().map(Node::id).collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Groups the nodes into shards and saves the shard list. Returns a map from each shard's name to
   * its master.
   */
  Map<String, Node> update(List<Node> nodes, long nowMillis) throws IOException {
    List<Shard> before = destination.shards();
    List<Shard> unmatched = new ArrayList<>(before);
    List<Shard> shards = new ArrayList<>();
    Map<String, Node> masters = new TreeMap<>();
    for (Node master : nodes.stream().filter(Node::hasSlots).toList()) {
      Set<String> members = idsOf(master.withReplicasAmong(nodes));
      // Find this master's shard in the stored list, preferring a shard that still has slots. A
      // node can be listed twice: when its shard loses all slots, the node becomes a replica in
      // another shard.
      Shard known =
          before.stream()
              .filter(shard -> shard.nodes().contains(master.id))
              .min(Comparator.comparing(Shard::isGone))
              .or(() ->
                  unmatched.stream()
                      .filter(shard -> !shard.isGone() && members.containsAll(shard.nodes()))
                      .findFirst())
              .filter(unmatched::remove)
              .orElse(null);
      shards.add(
          known == null
              ? new Shard(newName(master, before), lastSeenMillis(before), 0, members)
              : new Shard(known.name(), known.absentUntil(), 0, members));
      masters.put(shards.getLast().name(), master);
    }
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
    shards.sort(Comparator.comparing(Shard::name));
    if (!shards.equals(before)) {
      destination.saveShards(shards);
    }
    updatedMillis = nowMillis;
    return masters;
  }

  /**
   * Whether a shard that has just lost its slots migrated them away, rather than failed. A
   * migration is assumed if all of the shard's nodes are up and the previous {@link #update} was
   * recent.
   */
  private boolean hasHandedOver(Shard shard, List<Node> nodes, long nowMillis) {
    return nowMillis - updatedMillis <= UPDATE_GAP_MILLIS_MAX
        && idsOf(nodes.stream().filter(Node::isUp).toList()).containsAll(shard.nodes());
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

  private static String newName(Node master, List<Shard> taken) {
    String name = "shard-" + master.id.substring(0, 8);
    return taken.stream().anyMatch(shard -> shard.name().equals(name))
        ? name + "_" + taken.size()
        : name;
  }
}
