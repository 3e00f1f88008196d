package dev.millrace.engine.cluster.wire;

import java.util.EnumSet;
import java.util.Set;

/** Node flags, each with its bit on the cluster bus and its name in CLUSTER NODES. */
public enum NodeFlag {
  MASTER(1, "master"),
  REPLICA(2, "slave"),

  /** PFAIL: the node has not replied to the observer within {@code cluster-node-timeout}. */
  SUSPECTED(4, "fail?"),

  /** FAIL: a majority of the masters agrees that the node is down. */
  FAILED(8, "fail"),
  MYSELF(16, "myself"),

  /** The handshake is in progress, so the node's real ID is not known yet. */
  HANDSHAKE(32, "handshake"),
  NO_ADDRESS(64, "noaddr"),

  /** The first packet to the node must be a MEET. */
  TO_MEET(128, ""),

  /**
   * The master may receive a replica through replica migration, because its shard has or once had
   * replicas.
   */
  TAKES_REPLICAS(256, ""),

  /** A replica that has opted out of automatic failover. */
  NO_FAILOVER(512, "nofailover");

  private final int bit;
  private final String label;

  NodeFlag(int bit, String label) {
    this.bit = bit;
    this.label = label;
  }

  /** The name in CLUSTER NODES; empty for flags that are not shown. */
  public String label() {
    return label;
  }

  /** Decodes a bit mask, ignoring unknown bits. */
  public static Set<NodeFlag> of(int bits) {
    Set<NodeFlag> flags = EnumSet.noneOf(NodeFlag.class);
    for (NodeFlag flag : values()) {
      if ((bits & flag.bit) != 0) {
        flags.add(flag);
      }
    }
    return flags;
  }

  /** Encodes flags as a bit mask. */
  public static int bits(Set<NodeFlag> flags) {
    int bits = 0;
    for (NodeFlag flag : flags) {
      bits |= flag.bit;
    }
    return bits;
  }
}
