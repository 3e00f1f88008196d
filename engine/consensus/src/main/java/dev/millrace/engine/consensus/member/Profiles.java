package dev.millrace.engine.consensus.member;

import java.util.LinkedHashMap;
import java.util.SequencedMap;

/** The latest {@link Profile} of each node that has introduced itself to this one. */
public final class Profiles {
  /** Every replaced disk is another node (L7). */
  private static final int NODES_MAX = 64;

  private final SequencedMap<String, Profile> byNode = new LinkedHashMap<>();

  /** Replaces what is known of a node. */
  public void put(String node, Profile profile) {
    byNode.putLast(node, profile);
    if (byNode.size() > NODES_MAX) {
      byNode.pollFirstEntry();
    }
  }

  /** Never null. */
  public Profile of(String node) {
    return byNode.getOrDefault(node, Profile.UNKNOWN);
  }
}
