package dev.millrace.engine.sentinel.watch.simulated;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.simulation.InvariantViolation;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks the safety invariants against each Sentinel's events, messages and saved state:
 *
 * <ul>
 *   <li>Each epoch has at most one vote per Sentinel and at most one leader.
 *   <li>An election requires a majority, and ODOWN requires the quorum.
 *   <li>Only an elected leader promotes a replica, except in a manual failover.
 *   <li>Each config epoch has one master address, and epochs never decrease.
 * </ul>
 */
final class Promises {
  /**
   * The maximum age of a "master is down" report that still counts towards the quorum. Sentinel's
   * own limit is 5 s. This checker uses a higher limit to allow for network delay.
   */
  private static final long DOWN_REPORT_MILLIS = 30_000;

  /** A map key: the name of a monitored master and a Sentinel epoch. */
  private record Term(String master, long epoch) {}

  private record Ballot(String voter, Term term) {}

  private record DownReport(String reporter, String master) {}

  /** The observed state of one Sentinel. */
  private static final class Seen {
    final Map<String, Long> savedEpochs = new HashMap<>();

    /**
     * The epochs that the Sentinel has announced in hello messages. They may not be saved yet, so a
     * crash may lose them.
     */
    final Map<String, Long> announcedEpochs = new HashMap<>();

    final Set<String> down = new HashSet<>();
    final Set<String> forced = new HashSet<>();
    final Set<String> leads = new HashSet<>();
    long epoch;
    String id = "";
    String hello = "";
  }

  private final Map<String, Seen> seen = new HashMap<>();
  private final Map<Ballot, String> votes = new HashMap<>();
  private final Map<Term, String> leaders = new HashMap<>();
  private final Map<Term, String> masters = new HashMap<>();
  private final Set<Term> forced = new HashSet<>();
  private final Map<DownReport, Long> downReports = new HashMap<>();
  private final Cluster cluster;

  Promises(Cluster cluster) {
    this.cluster = cluster;
  }

  private Seen seen(String sentinel) {
    return seen.computeIfAbsent(sentinel, name -> new Seen());
  }

  /**
   * Called when a Sentinel starts. Forgets the state that a restart loses, such as the elections
   * that the Sentinel had won.
   */
  void started(String sentinel) {
    Seen state = seen(sentinel);
    state.announcedEpochs.clear();
    state.down.clear();
    state.leads.clear();
    state.forced.clear();
    state.hello = "";
  }

  void event(String sentinel, String type, String text) {
    Seen state = seen(sentinel);
    switch (type) {
      case "+new-epoch" -> state.epoch = Long.parseLong(text);
      case "+odown" -> {
        state.down.add(master(text));
        checkQuorum(sentinel, master(text));
      }
      case "-odown" -> state.down.remove(master(text));
      case "+elected-leader" -> elected(sentinel, state, new Term(master(text), state.epoch));
      default -> {}
    }
  }

  /** Extracts NAME from an event text of the form "master NAME IP PORT …". */
  private static String master(String text) {
    return text.split(" ", 3)[1];
  }

  private void checkQuorum(String sentinel, String master) {
    long now = cluster.network.timeline.now();
    int count = 1;
    for (Map.Entry<DownReport, Long> each : downReports.entrySet()) {
      boolean counts =
          each.getKey().master.equals(master)
              && !each.getKey().reporter.equals(sentinel)
              && now - each.getValue() < DOWN_REPORT_MILLIS;
      count += counts ? 1 : 0;
    }
    InvariantViolation.unless(
        count >= cluster.quorum, "%s holds %s to be down with %d of them", sentinel, master, count);
  }

  private void elected(String sentinel, Seen state, Term term) {
    state.leads.add(term.master);
    if (state.forced.remove(term.master)) {
      forced.add(term);
      return;
    }
    InvariantViolation.unless(
        state.down.contains(term.master), "%s replaces %s, which is up", sentinel, term);
    String other = leaders.putIfAbsent(term, sentinel);
    InvariantViolation.unless(
        other == null || other.equals(sentinel), "%s and %s lead in %s", other, sentinel, term);
    int count = 1;
    for (SimulatedSentinel voter : cluster.sentinels) {
      boolean counts = state.id.equals(votes.get(new Ballot(voter.name, term)));
      count += counts && !voter.name.equals(sentinel) ? 1 : 0;
    }
    InvariantViolation.unless(
        count > cluster.sentinels.size() / 2,
        "%s leads in %s with %d votes",
        sentinel,
        term,
        count);
  }

  void onSend(String sentinel, String address, List<String> arguments) {
    switch (arguments.get(0)) {
      case "PUBLISH" -> hello(sentinel, arguments.get(2));
      case "SLAVEOF" -> {
        Group group = cluster.groupAt(address);
        if (arguments.get(1).equals("NO") && group != null) {
          InvariantViolation.unless(
              seen(sentinel).leads.contains(group.name()),
              "%s promotes %s unelected",
              sentinel,
              address);
        }
      }
      default -> {}
    }
  }

  /** Checks a hello message: "ip,port,id,epoch,master name,master ip,master port,config epoch". */
  private void hello(String sentinel, String text) {
    Seen state = seen(sentinel);
    if (text.equals(state.hello)) {
      return;
    }
    state.hello = text;
    String[] parts = text.split(",");
    state.id = parts[2];
    String name = parts[4];
    requireMonotonic(state.announcedEpochs, sentinel, "current-epoch", Long.parseLong(parts[3]));
    requireMonotonic(
        state.announcedEpochs, sentinel, "config-epoch " + name, Long.parseLong(parts[7]));
    Term term = new Term(name, Long.parseLong(parts[7]));
    String other = masters.putIfAbsent(term, parts[5]);
    InvariantViolation.unless(
        other == null || other.equals(parts[5]) || forced.contains(term),
        "%s and %s are the master in %s",
        other,
        parts[5],
        term);
  }

  /** Records a Sentinel's reply, and returns whether it contains a new vote. */
  boolean onReply(String sentinel, List<String> arguments, Reply reply) {
    if (arguments.get(0).equalsIgnoreCase("failover") && reply instanceof Reply.Status) {
      seen(sentinel).forced.add(arguments.get(1));
    }
    Group group =
        arguments.get(0).equals("is-master-down-by-addr")
            ? cluster.groupAt(arguments.get(1))
            : null;
    if (group != null
        && reply instanceof Reply.Items items
        && items.all().get(0) instanceof Reply.Number down
        && items.all().get(1) instanceof Reply.Text leader
        && items.all().get(2) instanceof Reply.Number epoch) {
      if (down.value() == 1) {
        downReports.put(new DownReport(sentinel, group.name()), cluster.network.timeline.now());
      }
      return !leader.text().equals("*")
          && recordVote(new Ballot(sentinel, new Term(group.name(), epoch.value())), leader.text());
    }
    return false;
  }

  private boolean recordVote(Ballot ballot, String leader) {
    @Nullable String other = votes.putIfAbsent(ballot, leader);
    InvariantViolation.unless(
        other == null || other.equals(leader), "%s for %s and for %s", ballot, other, leader);
    return other == null;
  }

  /** Checks that the epochs in a saved configuration file have not decreased. */
  void saved(String sentinel, List<List<String>> lines) {
    for (List<String> line : lines) {
      if (line.get(0).endsWith("-epoch")) {
        String what = String.join(" ", line.subList(0, line.size() - 1));
        long epoch = Long.parseLong(line.getLast());
        requireMonotonic(seen(sentinel).savedEpochs, sentinel, what, epoch);
        if (what.equals("current-epoch")) {
          seen(sentinel).epoch = Math.max(epoch, seen(sentinel).epoch);
        }
      } else if (line.get(0).equals("myid")) {
        seen(sentinel).id = line.get(1);
      }
    }
  }

  private static void requireMonotonic(
      Map<String, Long> epochs, String sentinel, String what, long epoch) {
    Long before = epochs.put(what, epoch);
    InvariantViolation.unless(
        before == null || before <= epoch, "%s has %s %d after %d", sentinel, what, epoch, before);
  }
}
