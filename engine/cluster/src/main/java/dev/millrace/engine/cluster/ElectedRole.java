package dev.millrace.engine.cluster;

import dev.millrace.engine.cluster.migration.UnsettledKeys;
import dev.millrace.engine.cluster.state.Changes.Failover;
import dev.millrace.engine.cluster.state.Cluster;
import dev.millrace.engine.cluster.state.Node;
import dev.millrace.engine.cluster.state.SlotTable;
import dev.millrace.engine.cluster.wire.Address;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.plugin.ShardRole;
import io.netty.util.NetUtil;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes this node a cluster master or replica, according to the consensus group's leader election.
 *
 * <p>Owned by: executor thread.
 */
final class ElectedRole implements ShardRole {
  private static final Logger LOG = LoggerFactory.getLogger(ElectedRole.class);

  /**
   * Log a warning if a consensus leader or follower is still not a known cluster node after this
   * many checks (about ten seconds).
   */
  private static final int CALLS_BEFORE_WARNING = 100;

  private static final int CALLS_BETWEEN_WARNINGS = 6000;
  private static final Pattern ID_WITH_ADDRESS = Pattern.compile("\\w+,[^,]*,\\d{1,5},\\d{1,5}");
  private static final Pattern SLOT = Pattern.compile("\\d{1,5}");

  private final Cluster cluster;
  private final Config config;
  private final BitSet slotsRead;
  private final Supplier<UnsettledKeys> unsettled;
  private final Runnable fenceConnections;
  private long callsWithoutLeader;
  private long callsWithUnknownFollower;

  ElectedRole(
      Cluster cluster,
      Config config,
      BitSet slotsRead,
      Supplier<UnsettledKeys> unsettled,
      Runnable fenceConnections) {
    this.unsettled = unsettled;
    this.fenceConnections = fenceConnections;
    this.slotsRead = slotsRead;
    this.cluster = cluster;
    this.config = config;
  }

  @Override
  public void elected(String group, long epoch, long forcedEpoch) {
    unsettled.get().elected(() -> cluster.adoption().elected(group, epoch, forcedEpoch));
    fenceConnections.run();
    cluster.updateAndSave();
  }

  @Override
  public void deposed() {
    unsettled.get().deposed();
    cluster.adoption().deposed();
  }

  @Override
  public void lead(Collection<String> members) {
    Node self = cluster.nodes().self();
    if (self.isReplica()) {
      cluster.recordKeeper().holdAnnouncement();
      change(() -> cluster.changes().failover(Failover.TAKEN));
    } else if (!self.hasSlots() && !cluster.adoption().isComplete()) {
      // This node is the consensus leader but owns no slots. It may have been elected before it
      // knew the former leader as a cluster node. Look for the former leader now, and take over its
      // slots.
      for (Node node : cluster.nodes().all()) {
        if (node.hasSlots() && addressesOf(node).map(ReplicaOf::text).anyMatch(members::contains)) {
          change(() -> cluster.changes().takeOverFrom(node));
          return;
        }
      }
    }
  }

  @Override
  public void follow(ReplicaOf leader) {
    Node self = cluster.nodes().self();
    for (Node node : cluster.nodes().all()) {
      if (!node.equals(self) && addressesOf(node).anyMatch(leader::equals)) {
        callsWithoutLeader = 0;
        if (!node.equals(self.master())) {
          cluster.adoption().yieldTo(node);
          change(() -> cluster.changes().replicate(node.id()));
        }
        return;
      }
    }
    // The consensus leader is not a known cluster node. That is normal while this node knows no
    // other nodes, so do not warn then. The leader will send this node a MEET after the leader has
    // joined a cluster.
    if (self.isMaster() && !isAlone() && ++callsWithoutLeader == CALLS_BEFORE_WARNING) {
      LOG.warn(
          "The cluster does not know this node as a replica of its leader {}: run CLUSTER MEET for"
              + " the two. If this node's directory is a copy, first stop it and delete {}",
          leader.text(),
          config.cluster.configFile.value());
    }
  }

  /**
   * Returns the text with which this follower identifies itself to its leader. The text starts with
   * the cluster node ID. A follower that knows no other node adds its address, so that the leader
   * can send it a MEET. A follower that is already in a cluster omits the address, because a MEET
   * could merge two clusters.
   */
  @Override
  public String describe() {
    Node self = cluster.nodes().self();
    Address at = self.address();
    return isAlone() ? self.id() + "," + at.ip() + "," + at.port() + "," + at.busPort() : self.id();
  }

  private boolean isAlone() {
    return cluster.nodes().all().size() == 1;
  }

  @Override
  public void invite(String follower, List<String> hosts) {
    String[] parts = follower.split(",", -1);
    Node node = cluster.nodes().find(parts[0]);
    if (node != null) {
      cluster.formerLeaders().takeSlotsOf(node);
      return;
    }
    // Do not send MEET to a follower until this leader has joined a cluster. The reason is that
    // redis-cli --cluster create rejects a node that already knows another node.
    if (isAlone() && !cluster.nodes().self().hasSlots()) {
      return;
    }
    if (ID_WITH_ADDRESS.matcher(follower).matches()) {
      Stream.concat(Stream.of(parts[1]), hosts.stream())
          .map(NetUtil::createByteArrayFromIpAddressString)
          .filter(Objects::nonNull)
          .findFirst()
          .ifPresent(ip -> meet(NetUtil.bytesToIpAddress(ip), parts));
    }
    if (++callsWithUnknownFollower % CALLS_BETWEEN_WARNINGS == CALLS_BEFORE_WARNING) {
      LOG.warn(
          "The follower at {} (node {}) has not joined the cluster, so it cannot replace this"
              + " leader. Check that its cluster bus port is reachable, or run CLUSTER MEET for it",
          hosts.getFirst(),
          parts[0]);
    }
  }

  private void meet(String ip, String[] parts) {
    try {
      cluster.changes().meet(ip, Long.parseLong(parts[2]), Long.parseLong(parts[3]), ip);
    } catch (CommandError invalid) {
      LOG.debug("Cannot meet the follower {}: {}", parts[0], invalid.getMessage());
    }
  }

  @Override
  public boolean isReplica(String follower) {
    Node self = cluster.nodes().self();
    Node node = cluster.nodes().find(follower.split(",", -1)[0]);
    return !self.hasSlots() || (node != null && self.equals(node.master()));
  }

  @Override
  public String takeSlotsRead() {
    String slots = slotsRead.stream().mapToObj(Integer::toString).collect(Collectors.joining(","));
    slotsRead.clear();
    return slots;
  }

  @Override
  public boolean owns(String slots) {
    for (String word : slots.split(",", -1)) {
      int slot = SLOT.matcher(word).matches() ? Integer.parseInt(word) : SlotTable.SLOTS;
      if (slot >= SlotTable.SLOTS || !cluster.nodes().self().equals(cluster.slots().owner(slot))) {
        return false;
      }
    }
    return true;
  }

  private Stream<ReplicaOf> addressesOf(Node node) {
    int port = node.address().portFor(config.tls.replication.value(), config.tls.cluster.value());
    return Stream.of(node.address().ip(), node.hostname()).map(host -> new ReplicaOf(host, port));
  }

  private void change(Runnable change) {
    try {
      change.run();
    } catch (CommandError notYet) {
      LOG.debug("The cluster does not accept the elected role yet: {}", notYet.getMessage());
      return;
    }
    cluster.changes().save(_ -> {});
    cluster.updateAndSave();
  }
}
