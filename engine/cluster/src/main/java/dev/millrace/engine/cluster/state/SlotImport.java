package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.state.Handoffs.Outcome;
import dev.millrace.engine.cluster.wire.Header;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The target node's side of one slot handoff: it has claimed the slots and awaits confirmation.
 * {@link Handoffs} describes the protocol.
 */
final class SlotImport {
  /** The longest time that writes stay paused while waiting for an unresponsive replica. */
  private static final long REPLICAS_MILLIS = 1_000;

  final BitSet slots;
  final long epoch;
  final Consumer<Outcome> then;
  private final Node source;
  private final ClusterView known;
  private final Sender sender;
  private final long claimedMillis;
  private final List<Node> successors;

  /**
   * The replicas of both masters in this slot migration. Any of them could be promoted, so each
   * must learn who owns the slots now.
   */
  private final List<Node> replicas;

  /** The nodes that have accepted this node as the new owner, judging by their latest packets. */
  private final Set<Node> informed = new HashSet<>();

  /**
   * Pings the other masters to check whether one of them owns the migrated slots; usually null.
   *
   * <p>The source node may have aborted this slot migration and given the slots to a third master.
   * This node suspects that if the source releases the slots with a config epoch above {@link
   * #epoch}.
   */
  private @Nullable RollCall rivals;

  SlotImport(
      BitSet slots,
      Node source,
      ClusterView known,
      Sender sender,
      long nowMillis,
      Consumer<Outcome> then) {
    this.slots = (BitSet) slots.clone();
    this.source = source;
    this.known = known;
    this.sender = sender;
    this.epoch = known.self().configEpoch;
    this.claimedMillis = nowMillis;
    this.then = then;
    successors = List.copyOf(source.replicas());
    replicas = Stream.concat(successors.stream(), known.self().replicas().stream()).toList();
  }

  /**
   * Records whether a packet's sender knows that this node now owns the migrated slots.
   *
   * <p>The packet header lists the slots of the sender's shard. If the sender is this node's
   * replica, the list must contain all migrated slots. Otherwise it must contain none of them.
   */
  void onPacket(Node from, Header header) {
    boolean isOwnReplica = header.master().equals(known.self().id());
    if (isOwnReplica ? includesAll(header.slots()) : !header.slots().intersects(slots)) {
      if (informed.add(from) && from == source && !isOwnReplica && header.configEpoch() > epoch) {
        rivals = new RollCall(sender);
      }
    } else {
      informed.remove(from);
    }
  }

  private boolean includesAll(BitSet others) {
    BitSet missing = (BitSet) slots.clone();
    missing.andNot(others);
    return missing.isEmpty();
  }

  /** Pings the nodes that have not confirmed yet. */
  void pingUnconfirmed() {
    Stream.concat(Stream.of(source), replicas.stream())
        .filter(node -> !informed.contains(node))
        .forEach(sender::pingUnlessPending);
    if (rivals != null) {
      possibleRivals().forEach(rivals::ping);
    }
  }

  private Stream<Node> possibleRivals() {
    return known.nodes.all().stream()
        .filter(node -> node != known.self() && node.isKnown() && node.isMaster())
        .filter(node -> rivals != null && !node.hasFailed() && !rivals.hasAnswered(node));
  }

  boolean isConfirmedBySource() {
    return informed.contains(source);
  }

  /** Returns the outcome of this node's claim to the slots, or null while it is undecided. */
  @Nullable Outcome outcome(long nowMillis) {
    if (!includesAll(known.self().slots)) {
      return Outcome.LOST;
    }
    boolean decided =
        isConfirmedBySource()
            ? areInformed(replicas) || nowMillis - claimedMillis >= REPLICAS_MILLIS
            : isSourceReplaced();
    return decided && possibleRivals().findAny().isEmpty() ? Outcome.OWNED : null;
  }

  private boolean isSourceReplaced() {
    boolean forgotten = known.nodes.find(source.id()) == null;
    boolean replaced = source.hasFailed() && successors.stream().anyMatch(informed::contains);
    return (forgotten || replaced) && areInformed(successors);
  }

  private boolean areInformed(List<Node> nodes) {
    return nodes.stream().allMatch(node -> informed.contains(node) || node.hasFailed());
  }
}
