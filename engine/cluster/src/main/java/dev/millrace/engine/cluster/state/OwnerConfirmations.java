package dev.millrace.engine.cluster.state;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Tells this node when it can safely delete leftover keys in slots that another master now owns.
 * The keys may be needed again as long as a crash of that owner could undo the ownership change.
 *
 * <p>Deleting is safe when a majority of the masters knows the new owner. The owner's replicas must
 * know it too, and must have the data.
 *
 * <p>This class sends each of these nodes an UPDATE that names the owner, and then a PING. The PONG
 * proves that the node has processed the UPDATE. This works with any peer, even one that already
 * knew the owner.
 */
final class OwnerConfirmations {
  /** The state of one pending check. */
  private static final class Check {
    final Node owner;
    final long configEpoch;
    final long offset;
    final Runnable then;
    final Set<Node> asked = new HashSet<>();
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

  OwnerConfirmations(ClusterView known, Sender sender, DeliveryReceipts echoes) {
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
    askWitnesses(check);
  }

  private void askWitnesses(Check check) {
    Node owner = check.owner;
    for (Node node : known.nodes.all()) {
      boolean isOther = node.isKnown() && node != known.self() && node != owner;
      if (isOther && isWitness(node, owner) && check.asked.add(node)) {
        echoes.await(node, () -> sender.sendUpdate(node, owner), () -> check.informed.add(node));
      }
    }
  }

  private static boolean isWitness(Node node, Node owner) {
    return node.master() == owner || (node.isMaster() && node.hasSlots());
  }

  /** Runs the {@link #whenConfirmed} callbacks that are due. */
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
    // A node that has become the owner's replica meanwhile must be informed too.
    checks.forEach(this::askWitnesses);
  }

  /** Whether a majority of the masters knows the slots' owner, counting the owner and this node. */
  private boolean isKnownToMajority(Check check) {
    long others = check.informed.stream().filter(node -> node.isMaster()).count();
    return others + 1 + (known.self().hasSlots() ? 1 : 0) >= known.majority();
  }
}
