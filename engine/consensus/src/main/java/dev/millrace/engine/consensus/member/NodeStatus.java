package dev.millrace.engine.consensus.member;

import dev.millrace.engine.consensus.group.Group;
import dev.millrace.engine.consensus.group.Roster;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * One node of the group, as operators see it.
 *
 * @param zone the percent-encoded {@code availability-zone}
 */
public record NodeStatus(String address, String zone, State state) {
  /** Only the leader can tell the last three apart; other nodes report {@link #OUT_OF_SYNC}. */
  public enum State {
    LEADER,
    IN_SYNC,
    OUT_OF_SYNC,
    CATCHING_UP,
    SLOW,
    ABSENT
  }

  /** Whether the node is known to be connected, in sync or not. */
  public boolean isConnected() {
    return state != State.ABSENT && state != State.OUT_OF_SYNC;
  }

  /**
   * Returns the nodes that the voters know, by name. Those that are not members get the given
   * state.
   */
  static Map<String, NodeStatus> of(Group group, State ofOthers) {
    Map<String, NodeStatus> all = new LinkedHashMap<>();
    for (Roster.Seat seat : group.roster().seats()) {
      all.put(seat.node(), new NodeStatus(seat.address(), seat.zone(), ofOthers));
    }
    group
        .members()
        .forEach((node, address) -> {
          String zone = group.roster().seatOf(node).map(Roster.Seat::zone).orElse("");
          all.put(
              node,
              new NodeStatus(
                  address,
                  zone,
                  node.equals(group.leader().node()) ? State.LEADER : State.IN_SYNC));
        });
    return all;
  }
}
