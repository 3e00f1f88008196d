package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.state.Handoffs.Outcome;
import dev.millrace.engine.cluster.wire.Header;
import dev.millrace.engine.cluster.wire.PacketType;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The target's side of one handoff: a claim that awaits confirmation. {@link Handoffs} describes
 * the protocol.
 */
final class SlotImport {
  /** A replica that hangs delays the writes by no more than this. */
  private static final long REPLICAS_MILLIS = 1_000;

  final BitSet slots;
  final Consumer<Outcome> then;
  private final Node source;
  private final Knowledge known;
  private final long epoch;
  private final long claimedMillis;
  private final List<Node> successors;

  /** The replicas of both masters: one that is promoted must know who owns the slots. */
  private final List<Node> replicas;

  /** The nodes whose last packet agreed with the claim, and the current epoch in that packet. */
  private final Map<Node, Long> informed = new HashMap<>();

  /**
   * Nonzero if the source gave the slots up under an epoch above the reserved one: it may have
   * fenced this claim and handed them to a third master. Then every master must have been heard at
   * this current epoch or later, so that a rival claim would be known.
   */
  private long rivalEpoch;

  SlotImport(BitSet slots, Node source, Knowledge known, long nowMillis, Consumer<Outcome> then) {
    this.slots = (BitSet) slots.clone();
    this.source = source;
    this.known = known;
    this.epoch = known.self().configEpoch;
    this.claimedMillis = nowMillis;
    this.then = then;
    successors = List.copyOf(source.replicas());
    replicas = Stream.concat(successors.stream(), known.self().replicas().stream()).toList();
  }

  /** Every packet lists the slots of its sender's shard, and so shows what the sender knows. */
  void heard(Node from, Header header) {
    boolean ofThisShard = header.master().equals(known.self().id());
    if (ofThisShard ? includesAll(header.slots()) : !header.slots().intersects(slots)) {
      boolean first = informed.put(from, header.currentEpoch()) == null;
      if (first && from == source && !ofThisShard && header.configEpoch() > epoch) {
        rivalEpoch = header.currentEpoch();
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
  void ask(Sender sender) {
    Stream<Node> silent =
        Stream.concat(Stream.of(source), replicas.stream())
            .filter(node -> !informed.containsKey(node));
    for (Node node : Stream.concat(silent, possibleRivals()).toList()) {
      Link link = node.to();
      if (link != null && node.pingSentMillis == 0) {
        sender.ask(link, PacketType.PING);
      }
    }
  }

  private Stream<Node> possibleRivals() {
    return known.nodes.all().stream()
        .filter(node -> node != known.self() && node.isKnown() && node.isMaster())
        .filter(node -> !node.hasFailed() && informed.getOrDefault(node, 0L) < rivalEpoch);
  }

  boolean isConfirmedBySource() {
    return informed.containsKey(source);
  }

  /** Null while it is undecided. */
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
    boolean succeeded = source.hasFailed() && successors.stream().anyMatch(informed::containsKey);
    return (forgotten || succeeded) && areInformed(successors);
  }

  private boolean areInformed(List<Node> nodes) {
    return nodes.stream().allMatch(node -> informed.containsKey(node) || node.hasFailed());
  }
}
