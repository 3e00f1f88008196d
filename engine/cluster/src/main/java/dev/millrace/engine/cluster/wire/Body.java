package dev.millrace.engine.cluster.wire;

import java.util.BitSet;
import java.util.List;

/** The payload that follows a packet's {@link Header}. */
public sealed interface Body {
  /** An empty body. */
  record Nothing() implements Body {}

  /** Gossip about other nodes, plus the sender's extensions. */
  record Nodes(List<Gossip> gossip, Extensions extensions) implements Body {
    /** Creates a body in the form that Redis 7.0 sends. The host name may be empty. */
    public Nodes(List<Gossip> gossip, String hostname) {
      this(gossip, Extensions.ofHostname(hostname));
    }
  }

  /** Reports that a node has failed. */
  record Failure(String node) implements Body {}

  /** A Pub/Sub message. */
  record Message(byte[] channel, byte[] text) implements Body {}

  /** A node's slots and the config epoch under which it owns them. */
  record Claim(String node, long configEpoch, BitSet slots) implements Body {}
}
