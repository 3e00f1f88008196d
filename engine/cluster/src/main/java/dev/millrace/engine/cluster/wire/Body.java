package dev.millrace.engine.cluster.wire;

import java.util.BitSet;
import java.util.List;

/** What a packet says beside its {@link Header}. */
public sealed interface Body {
  /** Nothing. */
  record Nothing() implements Body {}

  /** Some nodes that the sender knows, and more about itself. */
  record Nodes(List<Gossip> known, Extensions extensions) implements Body {
    /** As Redis 7.0 sends it; the host name may be empty. */
    public Nodes(List<Gossip> known, String hostname) {
      this(known, Extensions.ofHostname(hostname));
    }
  }

  /** A node has failed. */
  record Failure(String node) implements Body {}

  /** A message to a channel. */
  record Message(byte[] channel, byte[] text) implements Body {}

  /** A node's slots, and the epoch by which they are its own. */
  record Claim(String node, long configEpoch, BitSet slots) implements Body {}
}
