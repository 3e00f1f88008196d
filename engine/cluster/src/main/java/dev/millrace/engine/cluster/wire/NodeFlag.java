package dev.millrace.engine.cluster.wire;

import java.util.EnumSet;
import java.util.Set;

/** Node flags, each with its bit on the cluster bus and its name in CLUSTER NODES. */
public enum NodeFlag {
  MASTER(1, "master"),
  REPLICA(2, "slave"),

  /** PFAIL: one node has had no reply from it for longer than {@code cluster-node-timeout}. */
  SUSPECTED(4, "fail?"),

  /** FAIL: a majority of the masters agrees that the node is down. */
  FAILED(8, "fail"),
  MYSELF(16, "myself"),

  /** Its real ID is not known yet. */
  HANDSHAKE(32, "handshake"),
  NO_ADDRESS(64, "noaddr"),

  /** The first packet to the node must be a MEET. */
  TO_MEET(128, ""),

  /**
   * A master that has or had replicas, or inherited them, and so qualifies for replica migration.
   */
  TAKES_REPLICAS(256, ""),

  /** A replica that has opted out of automatic failover. */
  NO_FAILOVER(512, "nofailover");

  private final int bit;
  private final String word;

  NodeFlag(int bit, String word) {
    this.bit = bit;
    this.word = word;
  }

  /** The name in CLUSTER NODES; empty for flags that are not shown. */
  public String word() {
    return word;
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
