package dev.millrace.engine.sentinel.simulation;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.simulation.InvariantViolation;
import dev.millrace.engine.simulation.machine.Host;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.Tap;
import dev.millrace.engine.simulation.machine.World;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks real Sentinels against their sockets and fsynced files. Their events only say what they
 * claim.
 *
 * <ul>
 *   <li>Each epoch has at most one vote per Sentinel and at most one leader.
 *   <li>A vote, and the epoch of a request for votes, are on disk before they are sent or counted.
 *   <li>An election requires a majority, and ODOWN requires the quorum.
 *   <li>Each promotion requires an election or an operator's request.
 *   <li>Each config epoch has one master address, and epochs never decrease.
 * </ul>
 */
public final class Promises {
  /** A report that the master is down is valid for 5 s after a Sentinel has processed it. */
  private static final Duration DOWN_REPORT_AGE_MAX = Duration.ofSeconds(8);

  private static final Pattern EVENT = Pattern.compile("\\w+ ([+-]\\S+) (?:master )?(\\S+)");
  private static final Pattern SAVED_EPOCH = Pattern.compile("sentinel (\\w+-epoch.*) (\\d+)");
  private static final String CURRENT_EPOCH = "current-epoch";
  private static final String DOWN_QUERY = "is-master-down-by-addr";

  /** The name of a monitored master and a Sentinel epoch. */
  private record Term(String master, long epoch) {}

  private record Ballot(Host voter, Term term) {}

  private record DownReport(Host reporter, String master) {}

  private final World world;
  private final int quorum;
  private final UnaryOperator<String> masterNameAt;
  private final List<Host> sentinels = new ArrayList<>();
  private final Map<Ballot, String> votes = new HashMap<>();
  private final Map<Term, Service> leaders = new HashMap<>();
  private final Map<Term, String> masters = new HashMap<>();
  private final Set<Term> forcedTerms = new HashSet<>();
  private Consumer<Service> onVote = _ -> {};

  /** {@code masterNameAt} gives the name under which the server at an address is monitored. */
  public Promises(World world, int quorum, UnaryOperator<String> masterNameAt) {
    this.world = world;
    this.quorum = quorum;
    this.masterNameAt = masterNameAt;
  }

  /** Begins to check a Sentinel that has not started yet. */
  public void watch(Service sentinel) {
    sentinels.add(sentinel.host);
    Seen seen = new Seen(sentinel);
    sentinel.onLogLine(seen::logged);
    sentinel.onEnd(seen::ended);
    sentinel.onDiskOperation(seen::readDisk);
    sentinel.host.tapAccepted(
        _ -> new CommandTap(CommandTap.End.SERVER, seen::asked, seen::answered));
    sentinel.host.tapOpened(socket -> seen.connectedTo(socket.remoteHost()));
  }

  /** Sets the listener for the moment at which a Sentinel first sends a vote. */
  void onVote(Consumer<Service> listener) {
    onVote = listener;
  }

  private static boolean is(List<String> command, String name, String subcommand) {
    return command.getFirst().equalsIgnoreCase(name) && command.get(1).equalsIgnoreCase(subcommand);
  }

  /** The observed state of one Sentinel. */
  private final class Seen {
    private final Service sentinel;
    private final Map<String, Long> savedEpochs = new HashMap<>();

    /** The epochs in hello messages. They may not be saved yet, so a crash may lose them. */
    private final Map<String, Long> announcedEpochs = new HashMap<>();

    private final Map<DownReport, Long> downReportNanos = new HashMap<>();
    private final Set<Ballot> receivedVotes = new HashSet<>();
    private final Set<String> down = new HashSet<>();

    /** Holds a master's name once for each SENTINEL FAILOVER that has not taken effect. */
    private final List<String> forced = new ArrayList<>();

    /** Holds a master's name once for each election that no promotion has followed. */
    private final List<String> leads = new ArrayList<>();

    private long epoch;
    private String id = "";

    Seen(Service sentinel) {
      this.sentinel = sentinel;
    }

    void ended() {
      announcedEpochs.clear();
      announcedEpochs.putAll(savedEpochs);
      downReportNanos.clear();
      receivedVotes.clear();
      down.clear();
      forced.clear();
      leads.clear();
    }

    void logged(String line) {
      Matcher event = EVENT.matcher(line);
      if (event.lookingAt()) {
        String subject = event.group(2);
        switch (event.group(1)) {
          case "+new-epoch" -> epoch = Long.parseLong(subject);
          case "+odown" -> checkQuorum(subject);
          case "-odown", "+switch-master" -> down.remove(subject);
          case "+elected-leader" -> checkElection(new Term(subject, epoch));
          default -> {}
        }
      }
    }

    private void checkQuorum(String master) {
      down.add(master);
      long since = world.nanos() - DOWN_REPORT_AGE_MAX.toNanos();
      long count =
          1
              + sentinels.stream()
                  .filter(peer ->
                      downReportNanos.getOrDefault(new DownReport(peer, master), since) > since)
                  .count();
      InvariantViolation.unless(
          count >= quorum, "%s considers %s down without a quorum", sentinel, master);
    }

    private void checkElection(Term term) {
      requireSaved(CURRENT_EPOCH, term.epoch);
      leads.add(term.master);
      if (forced.remove(term.master)) {
        forcedTerms.add(term);
        return;
      }
      InvariantViolation.unless(
          down.contains(term.master), "%s replaces %s, which is up", sentinel, term);
      Service first = leaders.computeIfAbsent(term, _ -> sentinel);
      InvariantViolation.unless(first == sentinel, "%s and %s lead in %s", first, sentinel, term);
      long missing =
          Math.max(quorum, sentinels.size() / 2 + 1)
              - receivedVotes.stream().filter(ballot -> ballot.term.equals(term)).count();
      InvariantViolation.unless(missing <= 1, "%s leads in %s with too few votes", sentinel, term);
      if (missing == 1) {
        checkVote(term, id);
      }
    }

    void asked(List<String> command) {
      if (is(command, "SENTINEL", "FAILOVER")) {
        forced.add(command.get(2));
      }
    }

    void answered(List<String> command, Reply reply) {
      if (is(command, "SENTINEL", "FAILOVER") && reply instanceof Reply.Failure) {
        forced.remove(command.get(2));
      } else if (is(command, "SENTINEL", DOWN_QUERY) && reply instanceof Reply.Items) {
        String leader = Link.words(reply).get(1);
        if (!leader.equals("*") && checkVote(termOf(command, reply), leader)) {
          onVote.accept(sentinel);
        }
      }
    }

    private Term termOf(List<String> query, Reply reply) {
      return new Term(masterNameAt.apply(query.get(2)), Long.parseLong(Link.words(reply).get(2)));
    }

    /** Returns whether the vote is new. */
    private boolean checkVote(Term term, String leader) {
      requireSaved("leader-epoch " + term.master, term.epoch);
      String earlier = votes.putIfAbsent(new Ballot(sentinel.host, term), leader);
      InvariantViolation.unless(
          earlier == null || earlier.equals(leader), "%s votes twice in %s", sentinel, term);
      return earlier == null;
    }

    Tap connectedTo(Host peer) {
      // Each connection has its own thread, so only its own hello messages are in order.
      Map<String, Long> announced = new HashMap<>(announcedEpochs);
      return new CommandTap(
          CommandTap.End.CLIENT,
          command -> sent(peer, command, announced),
          (command, reply) -> received(peer, command, reply));
    }

    private void sent(Host peer, List<String> command, Map<String, Long> announced) {
      if (is(command, "PUBLISH", "__sentinel__:hello")) {
        checkHello(command.get(2).split(",", -1), announced);
      } else if (is(command, "SENTINEL", DOWN_QUERY) && !command.get(5).equals("*")) {
        id = command.get(5);
        requireSaved(CURRENT_EPOCH, Long.parseLong(command.get(4)));
      } else if (is(command, "SLAVEOF", "NO") || is(command, "REPLICAOF", "NO")) {
        InvariantViolation.unless(
            leads.remove(masterNameAt.apply(peer.address())),
            "%s promotes %s unelected",
            sentinel,
            peer);
      }
    }

    private void received(Host peer, List<String> command, Reply reply) {
      if (is(command, "SENTINEL", DOWN_QUERY) && reply instanceof Reply.Items) {
        Term term = termOf(command, reply);
        if (Link.words(reply).get(0).equals("1")) {
          downReportNanos.put(new DownReport(peer, term.master), world.nanos());
        }
        if (Link.words(reply).get(1).equals(id)) {
          receivedVotes.add(new Ballot(peer, term));
        }
      }
    }

    /** The fields are: ip, port, id, epoch, master name, master ip, master port, config epoch. */
    private void checkHello(String[] fields, Map<String, Long> announced) {
      Term term = new Term(fields[4], Long.parseLong(fields[7]));
      requireMonotonic(announced, CURRENT_EPOCH, Long.parseLong(fields[3]));
      requireMonotonic(announced, "config-epoch " + term.master, term.epoch);
      announced.forEach((name, value) -> announcedEpochs.merge(name, value, Math::max));
      String first = masters.computeIfAbsent(term, _ -> fields[5]);
      InvariantViolation.unless(
          first.equals(fields[5]) || forcedTerms.contains(term),
          "%s and %s are the master in %s",
          first,
          fields[5],
          term);
    }

    void readDisk() {
      byte[] file = sentinel.disk.readSynced("etc", "millrace.conf");
      Matcher line = SAVED_EPOCH.matcher(new String(file, StandardCharsets.ISO_8859_1));
      while (line.find()) {
        requireMonotonic(savedEpochs, line.group(1), Long.parseLong(line.group(2)));
      }
    }

    private void requireSaved(String name, long value) {
      readDisk();
      InvariantViolation.unless(
          savedEpochs.getOrDefault(name, 0L) >= value,
          "%s uses %s %d before it is on disk",
          sentinel,
          name,
          value);
    }

    private void requireMonotonic(Map<String, Long> epochs, String name, long value) {
      Long before = epochs.put(name, value);
      InvariantViolation.unless(
          before == null || before <= value,
          "%s has %s %d after %d",
          sentinel,
          name,
          value,
          before);
    }
  }
}
