package dev.millrace.engine.cluster.state.simulated;

import dev.millrace.engine.cluster.state.Changes.Failover;
import dev.millrace.engine.cluster.state.Node;
import dev.millrace.engine.cluster.wire.Packet;
import dev.millrace.engine.cluster.wire.PacketType;
import dev.millrace.engine.simulation.InvariantViolation;
import dev.millrace.engine.simulation.Writes;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Checks the safety invariants against each node's packets, persisted state and role changes:
 *
 * <ul>
 *   <li>A master votes at most once per epoch, and never in the epoch in which it was elected.
 *   <li>An election needs a majority, and has at most one winner per epoch.
 *   <li>Epochs never decrease, including on disk.
 *   <li>A coordinated manual failover loses no writes.
 * </ul>
 *
 * <p>During a partition, a shard's old and new master may both vote. The election invariant
 * therefore applies only among nodes that agree on which nodes are masters.
 */
final class Promises {
  private record Ballot(SimulatedNode voter, long epoch) {}

  private record Election(long epoch, Set<String> masters) {}

  /**
   * The epochs saved in a node's nodes.conf.
   *
   * @param configEpoch the node's config epoch, or 0 if the node is a replica
   */
  private record Epochs(long current, long lastVote, long configEpoch) {
    static Epochs in(String file) {
      long configEpoch = 0;
      for (String line : file.split("\n", -1)) {
        String[] words = line.split(" ", -1);
        if (words[0].equals("vars")) {
          return new Epochs(Long.parseLong(words[2]), Long.parseLong(words[4]), configEpoch);
        }
        if (words[2].startsWith("myself,master")) {
          configEpoch = Long.parseLong(words[6]);
        }
      }
      throw new AssertionError("No epochs in " + file);
    }

    boolean mayFollow(Epochs before) {
      return current >= before.current
          && lastVote >= before.lastVote
          && (configEpoch == 0 || configEpoch >= before.configEpoch);
    }

    Epochs after(Epochs before) {
      return new Epochs(current, lastVote, Math.max(configEpoch, before.configEpoch));
    }
  }

  private static final Epochs NONE = new Epochs(0, 0, 0);

  private final Writes writes;
  private final Map<Ballot, SimulatedNode> votes = new HashMap<>();
  private final Map<Election, SimulatedNode> elected = new HashMap<>();
  private final Map<SimulatedNode, Epochs> persisted = new HashMap<>();
  private final Map<SimulatedNode, Failover> manualFailovers = new HashMap<>();

  private final Set<SimulatedNode> restored = new HashSet<>();

  /** The master ID of each replica. */
  private final Map<SimulatedNode, String> masterIds = new HashMap<>();

  Promises(Writes writes) {
    this.writes = writes;
  }

  /**
   * Called when a node starts. Forgets which master the node followed, because the node now takes
   * its role from nodes.conf.
   */
  void onStarted(SimulatedNode subject) {
    masterIds.remove(subject);
  }

  /**
   * Relaxes the checks for a node that was restored from a backup. Its epochs may go backwards, and
   * it may resume a former role without an election.
   */
  void onRestored(SimulatedNode subject) {
    persisted.remove(subject);
    restored.add(subject);
  }

  /** Records that an operator requested a manual failover. */
  void onFailoverRequested(SimulatedNode subject, Failover mode) {
    manualFailovers.put(subject, mode);
  }

  void onSend(SimulatedNode subject, SimulatedNode to, Packet packet) {
    if (packet.type() == PacketType.VOTE) {
      long epoch = packet.header().currentEpoch();
      SimulatedNode other = votes.putIfAbsent(new Ballot(subject, epoch), to);
      InvariantViolation.unless(
          other == null || other == to,
          "%s votes for %s and for %s in epoch %d",
          subject,
          other,
          to,
          epoch);
    }
  }

  void onPersisted(SimulatedNode subject, String file) {
    Epochs before = persisted.getOrDefault(subject, NONE);
    Epochs now = Epochs.in(file);
    InvariantViolation.unless(now.mayFollow(before), "%s keeps %s after %s", subject, now, before);
    persisted.put(subject, now.after(before));
  }

  /**
   * Returns whether the latest event promoted the node. If so, also verifies that the election was
   * valid.
   */
  boolean checkPromotion(SimulatedNode subject) {
    Node self = subject.self();
    Node master = self.master();
    if (master != null) {
      masterIds.put(subject, master.id());
    }
    String replaced = self.isMaster() ? masterIds.remove(subject) : null;
    Failover mode = manualFailovers.getOrDefault(subject, Failover.FORCED);
    if (mode == Failover.TAKEN) {
      // A takeover is immediate and needs no votes.
      manualFailovers.remove(subject);
    } else if (replaced != null && !resumesItsRole(subject)) {
      checkElection(subject, replaced);
      if (mode == Failover.AGREED) {
        checkHandover(subject, replaced);
      }
    }
    return replaced != null;
  }

  private boolean resumesItsRole(SimulatedNode subject) {
    return restored.remove(subject)
        && elected.entrySet().stream()
            .anyMatch(won ->
                won.getValue() == subject && won.getKey().epoch == subject.self().configEpoch());
  }

  private void checkElection(SimulatedNode subject, String replaced) {
    long epoch = subject.self().configEpoch();
    long count =
        votes.entrySet().stream()
            .filter(vote -> vote.getKey().epoch == epoch && vote.getValue() == subject)
            .count();
    Set<String> masters =
        subject.cluster().nodes().all().stream()
            .filter(Node::hasSlots)
            .map(node -> node == subject.self() ? replaced : node.id())
            .collect(Collectors.toSet());
    InvariantViolation.unless(
        count > masters.size() / 2,
        "%s is elected in epoch %d with %d votes of %d",
        subject,
        epoch,
        count,
        masters.size());
    SimulatedNode other = elected.putIfAbsent(new Election(epoch, masters), subject);
    InvariantViolation.unless(
        other == null, "%s and %s are elected in epoch %d", other, subject, epoch);
    // The winner of an election must not vote in the same epoch. Record a dummy vote for the
    // winner, so that a real vote would fail the check for double voting.
    votes.put(new Ballot(subject, epoch), subject);
  }

  /**
   * Checks that a manual failover lost no writes. Does nothing if the old master is marked as
   * failed: the failover was then an automatic one, which may lose writes.
   */
  private void checkHandover(SimulatedNode subject, String replaced) {
    Node known = subject.cluster().nodes().find(replaced);
    if (known == null || known.hasFailed()) {
      return;
    }
    SimulatedNode master = subject.network.withId(replaced);
    if (master != null && master.server.isMaster()) {
      InvariantViolation.unless(
          writes.has(subject.server.dataset(), master.server.dataset()),
          "%s replaces %s by agreement, and has only write %d of %d",
          subject,
          master,
          subject.server.dataset(),
          master.server.dataset());
    }
  }
}
