package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.Address;
import dev.millrace.engine.cluster.wire.Dialect;
import dev.millrace.engine.cluster.wire.NodeFlag;
import dev.millrace.engine.cluster.wire.Profile;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The local view of one cluster node, possibly this node itself. Times are Unix milliseconds; 0
 * means never.
 */
public final class Node {
  /** Where a node keeps the slots of its shard, as its packets say. */
  enum Keeping {
    UNKNOWN,
    /** Only in its own table, as stock nodes, nodes without voters and earlier releases do. */
    TABLE,
    /** In a committed {@link SlotRecord}. */
    RECORD
  }

  final Set<NodeFlag> flags = EnumSet.noneOf(NodeFlag.class);

  /** The slots of a master, maintained by {@link SlotTable}. */
  final BitSet slots = new BitSet();

  /** Failure reports: each master's latest report about this node. */
  final Map<Node, Failures.Report> failureReports = new HashMap<>();

  final long createdMillis;
  long configEpoch;

  /** When the pending PING was sent; 0 if there is none. */
  long pingSentMillis;

  long pongReceivedMillis;

  /** When the last packet of any type arrived from the node. */
  long dataReceivedMillis;

  /** When the node last described itself as a replica. Any promotion came later. */
  long seenAsReplicaMillis;

  long failedMillis;

  /** When we last voted for one of the node's replicas. */
  long votedMillis;

  /** When the node lost its last working replica. */
  long orphanedMillis;

  /** The time at which this node's address was found to belong to a different node. */
  long displacedMillis;

  long offset;
  boolean isHidden;

  /**
   * True if the node is recorded as a master with slots, but described itself as a replica in its
   * last packet. It may have restarted with a nodes.conf from before its promotion.
   */
  boolean deniesPromotion;

  /** True if the node was discovered through gossip and has not connected to us yet. */
  boolean needsMeet;

  Dialect dialect = Dialect.UNKNOWN;

  /** Only {@link Keeping#RECORD} is saved in nodes.conf. */
  Keeping keeping = Keeping.UNKNOWN;

  // The next two are noted only by a node with voters, and are not saved.

  /** The ID of the consensus group that the node has been heard to lead; otherwise empty. */
  String group = "";

  /** The latest claim in a packet of the node itself; null unless it was a master then. */
  @Nullable Announcement lastClaim;

  private final List<Node> replicas = new ArrayList<>();
  private String id;
  private Address address = Address.UNKNOWN;
  private Profile profile = Profile.NONE;

  /**
   * The shard ID. An empty string means that the node's own ID serves as the shard ID. A replica
   * uses its master's value instead.
   */
  private String shardId = "";

  private @Nullable Node master;
  private @Nullable Link outbound;
  private @Nullable Link inbound;

  Node(String id, Set<NodeFlag> flags, long nowMillis) {
    this.id = id;
    this.flags.addAll(flags);
    this.createdMillis = nowMillis;
    this.displacedMillis = nowMillis;
  }

  /** The 40-character node ID; a random placeholder during the handshake. */
  public String id() {
    return id;
  }

  void id(String real) {
    id = real;
  }

  /** The node's address, or {@link Address#UNKNOWN} if a different node has taken that address. */
  public Address address() {
    return hasAddress() ? address : Address.UNKNOWN;
  }

  /** The last known address, even if another node has taken it. */
  Address lastAddress() {
    return address;
  }

  void address(Address newAddress) {
    address = newAddress;
  }

  public boolean hasAddress() {
    return !flags.contains(NodeFlag.NO_ADDRESS);
  }

  /** The node's announced host name, or empty if there is none. */
  public String hostname() {
    return profile.hostname();
  }

  /** The names and client addresses that the node has announced. */
  public Profile profile() {
    return profile;
  }

  void profile(Profile announced) {
    profile = announced;
  }

  /** The ID of the node's shard. The ID stays the same across failovers. */
  public String shardId() {
    Node owner = shard();
    return owner.shardId.isEmpty() ? owner.id : owner.shardId;
  }

  void shardId(String announced) {
    shardId = announced;
  }

  /** Whether the flag is set. */
  public boolean is(NodeFlag flag) {
    return flags.contains(flag);
  }

  void set(NodeFlag flag, boolean value) {
    if (value) {
      flags.add(flag);
    } else {
      flags.remove(flag);
    }
  }

  public boolean isMaster() {
    return is(NodeFlag.MASTER);
  }

  public boolean isReplica() {
    return is(NodeFlag.REPLICA);
  }

  /** Whether the node is flagged FAIL, as agreed by a majority of the masters. */
  public boolean hasFailed() {
    return is(NodeFlag.FAILED);
  }

  /** Whether the node is flagged PFAIL or FAIL. */
  public boolean isFailing() {
    return is(NodeFlag.FAILED) || is(NodeFlag.SUSPECTED);
  }

  /** Whether this replica is ineligible for a failover. */
  boolean cannotFailOver() {
    return is(NodeFlag.NO_FAILOVER) || hasFailed();
  }

  /** Whether the node has been heard to belong to a consensus group. */
  boolean hasVoters() {
    return keeping == Keeping.RECORD;
  }

  /** Whether the handshake is complete, so that the real ID is known. */
  boolean isKnown() {
    return !is(NodeFlag.HANDSHAKE);
  }

  /** The node's master; null for a master, or while a replica's master is unknown. */
  public @Nullable Node master() {
    return master;
  }

  /** Returns the master of the node's shard. Callers use that master to identify the shard. */
  Node shard() {
    return master == null ? this : master;
  }

  public List<Node> replicas() {
    return Collections.unmodifiableList(replicas);
  }

  long workingReplicas() {
    return replicas.stream().filter(replica -> !replica.hasFailed()).count();
  }

  /** Sets the node's master; null if there is none or it is unknown. */
  void setMaster(@Nullable Node newMaster) {
    if (master != null) {
      shardId = shardId();
      master.replicas.remove(this);
      if (master.replicas.isEmpty()) {
        master.set(NodeFlag.TAKES_REPLICAS, false);
      }
    }
    master = newMaster;
    if (newMaster != null) {
      newMaster.replicas.add(this);
      newMaster.set(NodeFlag.TAKES_REPLICAS, true);
    }
  }

  /** The node's config epoch; for a replica, its master's. */
  public long configEpoch() {
    return isReplica() && master != null ? master.configEpoch : configEpoch;
  }

  public boolean hasSlots() {
    return !slots.isEmpty();
  }

  /** The last replication offset that the node reported. */
  public long offset() {
    return offset;
  }

  /** Whether the node has reported that it is a delayed or stuck replica. */
  public boolean isHidden() {
    return isHidden;
  }

  public long pingSentMillis() {
    return pingSentMillis;
  }

  /** The outbound link, which may still be connecting, or null. */
  public @Nullable Link outbound() {
    return outbound;
  }

  void outbound(Link link) {
    outbound = link;
  }

  /** The inbound link, or null. */
  public @Nullable Link inbound() {
    return inbound;
  }

  /** Sets the inbound link and closes the previous one. */
  void inbound(Link link) {
    Link before = inbound;
    if (before != null) {
      before.close();
    }
    inbound = link;
    needsMeet = false;
    link.node(this);
  }

  void lost(Link link) {
    if (link == outbound) {
      outbound = null;
    } else if (link == inbound) {
      inbound = null;
    }
  }

  void closeLinks() {
    if (outbound != null) {
      outbound.close();
    }
    if (inbound != null) {
      inbound.close();
    }
  }

  @Override
  public String toString() {
    String name = profile.humanName().isEmpty() ? "" : profile.humanName() + ", ";
    return id + " (" + name + address.ip() + ":" + address.port() + ")";
  }
}
