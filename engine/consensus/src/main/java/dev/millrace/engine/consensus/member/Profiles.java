package dev.millrace.engine.consensus.member;

import java.util.LinkedHashMap;
import java.util.SequencedMap;

/** Stores the latest {@link Profile} of each node that has sent a handshake to this node. */
public final class Profiles {
  /** Limits the map's size, because each disk replacement creates a new node name (law L7). */
  private static final int NODES_MAX = 64;

  private final SequencedMap<String, Profile> byNode = new LinkedHashMap<>();

  /** Stores a node's profile, evicting the oldest entry if the map is full. */
  public void put(String node, Profile profile) {
    byNode.putLast(node, profile);
    if (byNode.size() > NODES_MAX) {
      byNode.pollFirstEntry();
    }
  }

  /** Returns a node's profile, or {@link Profile#UNKNOWN} if none is stored. */
  public Profile of(String node) {
    return byNode.getOrDefault(node, Profile.UNKNOWN);
  }
}
