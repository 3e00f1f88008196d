package dev.millrace.engine.cluster.simulation;

import static dev.millrace.engine.simulation.InvariantViolation.unless;

import dev.millrace.engine.cluster.simulation.NodeTable.Row;
import dev.millrace.engine.cluster.state.Changes.Failover;
import dev.millrace.engine.cluster.wire.Header;
import dev.millrace.engine.cluster.wire.Packet;
import dev.millrace.engine.cluster.wire.PacketType;
import dev.millrace.engine.simulation.machine.Host;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Checks each bus packet and each version of nodes.conf:
 *
 * <ul>
 *   <li>A vote, a candidacy and a master's epoch are fsynced before they are sent.
 *   <li>A node votes once per epoch, and its candidacy counts as that vote.
 *   <li>An election needs a majority, and has at most one winner per epoch.
 *   <li>Epochs on disk never decrease.
 *   <li>A coordinated manual failover loses no writes.
 * </ul>
 *
 * <p>During a partition, a shard's old and new master may both vote. So two winners conflict only
 * if they agree on which nodes are masters.
 */
final class Promises implements Member.Observer {
  private record Ballot(Member voter, long epoch) {}

  private record Election(long epoch, Set<String> masters) {}

  private final Deployment cluster;
  private final Writers writers;
  private final Map<Ballot, Host> votes = new HashMap<>();
  private final Map<Election, Member> winners = new HashMap<>();
  private final Map<Member, Header> candidacies = new HashMap<>();
  private final Map<Member, Long> savedMasterEpochs = new HashMap<>();
  private final Map<Member, Failover> ordered = new HashMap<>();
  private final Set<Member> restored = new HashSet<>();

  Promises(Deployment cluster, Writers writers) {
    this.cluster = cluster;
    this.writers = writers;
  }

  @Override
  public void restored(Member node) {
    savedMasterEpochs.remove(node);
    ordered.remove(node);
    restored.add(node);
  }

  @Override
  public void sent(Member node, Host to, Packet packet) {
    Header header = packet.header();
    if (packet.type() == PacketType.VOTE) {
      checkVote(node, to, header.currentEpoch());
    } else if (packet.type() == PacketType.VOTE_REQUEST) {
      checkVote(node, node.service.host, header.currentEpoch());
      candidacies.put(node, header);
    }
    if (header.master().isEmpty() && !header.slots().isEmpty()) {
      unless(
          header.configEpoch() <= node.saved().currentEpoch(),
          "%s announces an epoch that is not on its disk",
          node);
    }
  }

  private void checkVote(Member node, Host candidate, long epoch) {
    unless(node.saved().lastVoteEpoch() >= epoch, "%s sends a vote that is not on its disk", node);
    Host other = votes.putIfAbsent(new Ballot(node, epoch), candidate);
    unless(other == null || other == candidate, "%s votes twice in epoch %d", node, epoch);
  }

  /** The server log gives the time of two events that no packet or file shows at once. */
  @Override
  public void logged(Member node, String line) {
    if (line.contains("Manual failover user request accepted: ")) {
      ordered.put(node, Failover.valueOf(line.substring(line.lastIndexOf(' ') + 1)));
    } else if (line.contains("Failover election won")) {
      Header request = Objects.requireNonNull(candidacies.get(node), "a win without a candidacy");
      if (ordered.remove(node) == Failover.AGREED
          && request.forced()
          && !node.saved().row(request.master()).hasFailed()) {
        cluster
            .where(other -> other.id().equals(request.master()))
            .forEach(master -> writers.handedOver(master, node));
      }
    }
  }

  @Override
  public void saved(Member node, NodeTable before, NodeTable now) {
    unless(
        now.currentEpoch() >= before.currentEpoch()
            && now.lastVoteEpoch() >= before.lastVoteEpoch(),
        "%s saves a smaller epoch",
        node);
    Row self = now.self();
    if (self.isMaster()) {
      Long earlier = savedMasterEpochs.put(node, self.epoch());
      // As in Redis, a replica restarts with a config epoch of 0, which CLUSTER RESET then shows.
      boolean isReset = before.self().isReplica() && !self.hasSlots() && self.epoch() == 0;
      unless(
          earlier == null || self.epoch() >= earlier || isReset,
          "%s saves a smaller config epoch",
          node);
    }
    if (before.self().isReplica()
        && self.hasSlots()
        && !ordered.remove(node, Failover.TAKEN)
        && !resumesItsRole(node, self.epoch())) {
      checkElection(node, before.self().master(), now);
    }
  }

  private boolean resumesItsRole(Member node, long epoch) {
    return restored.remove(node)
        && winners.entrySet().stream()
            .anyMatch(won -> won.getValue() == node && won.getKey().epoch == epoch);
  }

  private void checkElection(Member node, String replaced, NodeTable table) {
    long epoch =
        Objects.requireNonNull(candidacies.get(node), "a promotion without a candidacy")
            .currentEpoch();
    unless(table.self().epoch() >= epoch, "%s does not take the epoch of its election", node);
    int count =
        cluster
            .where(
                voter -> voter != node && votes.get(new Ballot(voter, epoch)) == node.service.host)
            .size();
    Set<String> masters =
        table.rows().stream()
            .filter(Row::hasSlots)
            .map(row -> row.equals(table.self()) ? replaced : row.id())
            .collect(Collectors.toSet());
    unless(count > masters.size() / 2, "%s is elected by %d of %d", node, count, masters.size());
    Member other = winners.putIfAbsent(new Election(epoch, masters), node);
    unless(other == null, "%s and %s win epoch %d", other, node, epoch);
  }
}
