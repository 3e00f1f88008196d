package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.NodeText;
import java.util.BitSet;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The slots that a shard with voters owns and moves. Its leader writes the record to the
 * replication stream, so it is committed like a write, and every node that can be elected has it.
 *
 * <pre>
 *   1 group leader-epoch replication-id author shard-id config-epoch basis last-request slots move…
 * </pre>
 *
 * @param group the ID of the consensus group
 * @param leaderEpoch the consensus epoch in which it was written
 * @param replicationId the replication ID under which it was written
 * @param author the cluster node ID of the leader that wrote it
 * @param lastRequest the number of this shard's latest request for slots
 * @param slots the slots that the shard owns; not to be modified
 */
record SlotRecord(
    String group,
    long leaderEpoch,
    String replicationId,
    String author,
    String shardId,
    long configEpoch,
    Basis basis,
    long lastRequest,
    BitSet slots,
    List<SlotMove> moves) {
  private static final String VERSION = "1";
  private static final int FIXED_WORDS = 10;

  /** How much a record knows. The names are stored. */
  enum Basis {
    /** The shard has had no slot and no move since it was created or reset. */
    BLANK,
    /** It was rebuilt from a node's table, and one of the {@link FormerLeaders} may know more. */
    PARTIAL,
    COMPLETE
  }

  Stream<SlotMove> moves(SlotMove.Kind kind) {
    return moves.stream().filter(move -> move.kind() == kind);
  }

  /** The part that another node needs: the moves that concern its shard. */
  SlotRecord toldTo(Node peer) {
    List<SlotMove> told = moves.stream().filter(move -> move.peer().is(peer)).toList();
    return new SlotRecord(
        group,
        leaderEpoch,
        replicationId,
        author,
        shardId,
        configEpoch,
        basis,
        lastRequest,
        new BitSet(),
        told);
  }

  /** The requests and answers. */
  List<SlotMove> negotiation() {
    return moves.stream()
        .filter(move -> move.kind() != SlotMove.Kind.MIGRATING)
        .filter(move -> move.kind() != SlotMove.Kind.IMPORTING)
        .toList();
  }

  String text() {
    Stream<Object> fixed =
        Stream.of(
            VERSION,
            group,
            leaderEpoch,
            replicationId,
            author,
            shardId,
            configEpoch,
            basis,
            lastRequest,
            SlotRange.text(slots));
    return Stream.concat(fixed.map(String::valueOf), moves.stream().map(SlotMove::text))
        .collect(Collectors.joining(" "));
  }

  /**
   * Parses the output of {@link #text}. Returns null for anything else, such as a later version.
   */
  static @Nullable SlotRecord parse(String text) {
    String[] words = text.split(" ", -1);
    if (words.length < FIXED_WORDS || !words[0].equals(VERSION) || !NodeText.isId(words[5])) {
      return null;
    }
    try {
      return new SlotRecord(
          words[1],
          Long.parseLong(words[2]),
          words[3],
          words[4],
          words[5],
          Long.parseLong(words[6]),
          Basis.valueOf(words[7]),
          Long.parseLong(words[8]),
          SlotRange.slotsOf(words[9]),
          Stream.of(words).skip(FIXED_WORDS).map(SlotMove::parse).toList());
    } catch (IllegalArgumentException malformed) {
      return null;
    }
  }
}
