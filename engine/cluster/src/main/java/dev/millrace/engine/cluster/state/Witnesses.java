package dev.millrace.engine.cluster.state;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Checks whether a shard would keep its slots if its master crashed now. A node waits for this
 * before it deletes its leftover keys of those slots, because they could otherwise be needed again.
 *
 * <p>The check passes when a majority of the masters knows who owns the slots. The shard's replicas
 * must know it too, and must have the data.
 *
 * <p>To find out, this class sends each node an UPDATE that names the owner, followed by a PING.
 * The PONG proves that the node has processed the UPDATE. This works with any peer, whether or not
 * it already knew the owner.
 */
final class Witnesses {
  /** The state of one pending check. */
  private static final class Check {
    final Node owner;
    final long configEpoch;
    final long offset;
    final Runnable then;
    final Set<Node> informed = new HashSet<>();

    Check(Node owner, Runnable then) {
      this.owner = owner;
      this.configEpoch = owner.configEpoch;
      this.offset = owner.offset;
      this.then = then;
    }

    boolean isOutdated() {
      return !owner.isMaster() || owner.configEpoch != configEpoch;
    }

    boolean areReplicasReady() {
      return owner.replicas().stream()
          .filter(replica -> !replica.hasFailed())
          .allMatch(replica -> informed.contains(replica) && replica.offset >= offset);
    }
  }

  private final ClusterView known;
  private final Sender sender;
  private final DeliveryReceipts echoes;
  private List<Check> checks = new ArrayList<>();

  Witnesses(ClusterView known, Sender sender, DeliveryReceipts echoes) {
    this.known = known;
    this.sender = sender;
    this.echoes = echoes;
  }

  /**
   * Runs a callback once the owner's shard is certain to keep its slots, even if the owner crashes.
   *
   * <p>The callback also runs if the owner stops being a master or changes its epoch, so it must
   * check who owns the slots now.
   *
   * @param then the callback
   */
  void whenConfirmed(Node owner, Runnable then) {
    Check check = new Check(owner, then);
    checks.add(check);
    for (Node node : known.nodes.all()) {
      if (node.isKnown() && node != known.self() && node != owner && isWitness(node, owner)) {
        echoes.await(node, () -> sender.sendUpdate(node, owner), () -> check.informed.add(node));
      }
    }
  }

  private static boolean isWitness(Node node, Node owner) {
    return node.master() == owner || (node.isMaster() && node.hasSlots());
  }

  /** Completes the checks that are confirmed or outdated. */
  void advance() {
    List<Check> finished =
        checks.stream()
            .filter(one -> one.isOutdated() || (isKnownToMajority(one) && one.areReplicasReady()))
            .toList();
    if (!finished.isEmpty()) {
      checks = new ArrayList<>(checks);
      checks.removeAll(finished);
      finished.forEach(one -> one.then.run());
    }
  }

  /** Whether a majority of the masters knows the slots' owner, counting the owner and this node. */
  private boolean isKnownToMajority(Check check) {
    long others = check.informed.stream().filter(node -> node.isMaster()).count();
    return others + 1 + (known.self().hasSlots() ? 1 : 0) >= known.majority();
  }
}
