package dev.millrace.engine.consensus.member;

import java.util.Set;
import java.util.TreeSet;

/**
 * The properties that a node announces in its {@link Message.Hello}.
 *
 * @param priority its {@code replica-priority}: the lowest is preferred, and 0 is not electable
 * @param clusterNode its cluster identity as one token; empty outside a cluster
 * @param abilities the write commands and value types that it can apply; empty if unknown
 * @param zone its percent-encoded {@code availability-zone}; empty if it has none
 */
public record Profile(int priority, String clusterNode, Set<String> abilities, String zone) {
  /** The default profile, used before a node's handshake. */
  public static final Profile UNKNOWN = new Profile(100, "", Set.of(), "");

  public Profile {
    abilities = Set.copyOf(abilities);
  }

  boolean isElectable() {
    return priority != 0;
  }

  /** The election preference; lower is better. */
  long rank() {
    return isElectable() ? priority : Long.MAX_VALUE;
  }

  /** Encodes this as four fields, of which the last three may be empty. */
  String text() {
    return priority
        + " "
        + clusterNode
        + " "
        + String.join(",", new TreeSet<>(abilities))
        + " "
        + zone;
  }

  static Profile of(String[] tokens, int first) {
    if (tokens.length < first + 4) {
      return UNKNOWN;
    }
    String names = tokens[first + 2];
    return new Profile(
        Integer.parseInt(tokens[first]),
        tokens[first + 1],
        names.isEmpty() ? Set.of() : Set.of(names.split(",", -1)),
        tokens[first + 3]);
  }
}
