package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.Address;
import dev.millrace.engine.cluster.wire.NodeText;
import java.util.BitSet;

/**
 * One entry of a {@link SlotRecord}: what a shard has committed about slots that move between it
 * and another shard.
 *
 * @param slots not to be modified
 * @param request the number of the target's request; 0 if there is none yet
 * @param position an offset or an epoch, as the {@link Kind} says; otherwise 0
 */
record SlotMove(Kind kind, BitSet slots, Peer peer, long request, long position) {
  /** The names are stored, and sent on the cluster bus. */
  enum Kind {
    MIGRATING,
    IMPORTING,
    /** This shard asks for a slot whose keys MIGRATE has brought here. */
    REQUESTED,
    /** This shard asks for slots that it has copied up to the source's offset {@code position}. */
    COPIED,
    /**
     * This shard has given the slots to the peer, under config epoch {@code position}, and has not
     * heard of a later claim yet.
     */
    RELEASED,
    /** The peer's requests up to {@code request} are refused, unless they are RELEASED. */
    ANSWERED;

    boolean isRequest() {
      return this == REQUESTED || this == COPIED;
    }
  }

  /**
   * The other shard's master. A successor may never have heard of that node, so its address is
   * included.
   *
   * @param group the ID of its consensus group; empty if it has none, or if that is unknown
   * @param shardId finds the shard's other nodes once this one is forgotten
   */
  record Peer(String node, String group, String shardId, Address address) {
    static Peer of(Node node) {
      return new Peer(node.id(), node.group, node.shardId(), node.lastAddress());
    }

    /** Whether this names the given node, or another leader of the given group. */
    boolean is(String otherNode, String otherGroup) {
      return node.equals(otherNode) || (!group.isEmpty() && group.equals(otherGroup));
    }

    boolean is(Node other) {
      return is(other.id(), other.group);
    }
  }

  SlotMove with(Peer other) {
    return new SlotMove(kind, slots, other, request, position);
  }

  SlotMove without(BitSet removed) {
    BitSet rest = (BitSet) slots.clone();
    rest.andNot(removed);
    return new SlotMove(kind, rest, peer, request, position);
  }

  String text() {
    Address at = peer.address;
    return "%s;%s;%s;%s;%s;%s;%s;%s;%s;%s;%s"
        .formatted(
            kind,
            SlotRange.text(slots),
            request,
            position,
            peer.node,
            peer.group,
            peer.shardId,
            at.port(),
            at.otherPort(),
            at.busPort(),
            at.ip());
  }

  /**
   * Parses the output of {@link #text}.
   *
   * @throws IllegalArgumentException if it is malformed
   */
  static SlotMove parse(String text) {
    String[] fields = text.split(";", 11);
    if (fields.length != 11 || !NodeText.isId(fields[4]) || !NodeText.isId(fields[6])) {
      throw new IllegalArgumentException(text);
    }
    Address address =
        new Address(
            fields[10],
            Integer.parseInt(fields[7]),
            Integer.parseInt(fields[8]),
            Integer.parseInt(fields[9]));
    return new SlotMove(
        Kind.valueOf(fields[0]),
        SlotRange.slotsOf(fields[1]),
        new Peer(fields[4], fields[5], fields[6], address),
        Long.parseLong(fields[2]),
        Long.parseLong(fields[3]));
  }
}
