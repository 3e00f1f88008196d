package dev.millrace.engine.consensus.member;

import dev.millrace.engine.consensus.group.Group;
import dev.millrace.engine.simulation.Timeline;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Three nodes, their voters and some clients, for a while in which processes are killed and paused,
 * networks parted, disks lost and slow, and clocks run at speeds of their own. All of it follows
 * from a seed.
 */
final class Simulation {
  static final long TIMEOUT_MILLIS = 500;
  static final int VOTERS = -1;
  static final int NODES = 3;
  private static final int CLIENTS = 4;
  private static final int KEYS = 2;
  private static final long MILLI = 1_000_000;

  final Rules rules;
  final Timeline time = new Timeline();
  final SimulatedVoters voters;

  /** {@code min-replicas-to-write}. */
  int copiesWanted;

  /** A node at which clients only read, so that no held write delays a stale read; -1 for none. */
  int onlyReadAt = -1;

  /** {@code consensus-follower-reads}. */
  boolean followerReads;

  int followerReadsServed;

  private final SplittableRandom random;
  private final List<SimulatedNode> nodes = new ArrayList<>();
  private final Map<String, List<Operation>> history = new HashMap<>();
  private final List<String> notes = new ArrayList<>();

  // Nodes and voters that are on the side of few; empty while the network is whole.
  private List<Integer> apart = List.of();
  private int written;
  private long numbers;
  private int thinkMillis = 120;
  private boolean calm;
  private boolean areClientsSilent;
  private int answeredInCalm;
  private int violations;
  private long lastAcknowledged;
  private long longestPause;

  Simulation(long seed, Rules without) {
    rules = without;
    random = new SplittableRandom(seed);
    voters = new SimulatedVoters(without.register(), time, random.split());
    for (int i = 0; i < NODES; i++) {
      nodes.add(new SimulatedNode(i, this, random.split()));
    }
  }

  /** Runs a number of failures, and then a time without any. */
  Simulation run(int failures) {
    followerReads = random.nextBoolean();
    begin();
    for (int i = 0; i < failures; i++) {
      fail();
      time.passNanos(random.nextLong(2_500 * MILLI));
    }
    apart = List.of();
    nodes.forEach(node -> node.fsyncNanos = 0);
    restartAll();
    time.passNanos(12_000 * MILLI);
    if (nodes.stream().noneMatch(SimulatedNode::leads)) {
      // A restarted node is waiting for a member that has lost its disk.
      pass(20_000);
    }
    calm = true;
    time.passNanos(2_000 * MILLI);
    return this;
  }

  void think(int millis) {
    thinkMillis = millis;
  }

  void addClient(int target) {
    ask(target);
  }

  /** A client that reads once. */
  void addReader(int target) {
    send(target, null, _ -> {});
  }

  boolean isMember(SimulatedNode node) {
    Group group = voters.register.find("main");
    return group != null && group.has(node.name());
  }

  /** How many lines of the story contain this text. */
  long count(String text) {
    return notes.stream().filter(line -> line.contains(text)).count();
  }

  /** Clients send nothing from now on. */
  void silenceClients() {
    areClientsSilent = true;
  }

  void pass(long millis) {
    time.passNanos(millis * MILLI);
  }

  List<SimulatedNode> nodes() {
    return nodes;
  }

  int anyOf(int count) {
    return random.nextInt(count);
  }

  void require(boolean holds, String expectation) {
    if (!holds) {
      note("VIOLATED: " + expectation);
      violations++;
    }
  }

  /** Passes the time until a node leads, but not as long as a roll call waits for the absent. */
  void awaitLeader() {
    for (int i = 0; i < 10 && nodes.stream().noneMatch(SimulatedNode::leads); i++) {
      pass(1_000);
    }
  }

  /** Requires that clients are served within the next seconds. */
  Simulation requireService() {
    calm = true;
    pass(3_000);
    require(answeredInCalm > 0, "the group serves");
    return this;
  }

  void measurePauses() {
    lastAcknowledged = time.nanos();
    longestPause = 0;
  }

  /** The longest time without an acknowledged command since {@link #measurePauses}. */
  long longestPauseMillis() {
    return Math.max(longestPause, time.nanos() - lastAcknowledged) / MILLI;
  }

  void begin() {
    nodes.forEach(SimulatedNode::start);
    for (int i = 0; i < CLIENTS; i++) {
      ask(random.nextInt(NODES));
    }
    time.passNanos(3_000 * MILLI);
  }

  void restartAll() {
    nodes.stream().filter(node -> !node.isRunning()).forEach(SimulatedNode::start);
  }

  int leader() {
    for (int i = 0; i < NODES; i++) {
      if (nodes.get(i).leads()) {
        return i;
      }
    }
    return random.nextInt(NODES);
  }

  void part(List<Integer> some) {
    note("parted " + some);
    apart = some;
  }

  private void fail() {
    SimulatedNode node = nodes.get(random.nextInt(NODES));
    switch (random.nextInt(13)) {
      case 0, 1, 2 -> {
        boolean losesDisk = random.nextInt(4) == 0 && isSpare(node);
        note("killed " + node.name() + (losesDisk ? ", whose disk is lost" : ""));
        node.kill();
        if (losesDisk) {
          node.loseDisk();
        }
        time.afterNanos(
            random.nextLong(3_000 * MILLI),
            () -> {
              if (!node.isRunning()) {
                node.start();
              }
            });
      }
      case 3, 4 -> {
        note("paused " + node.name());
        node.pause(random.nextLong(2_500 * MILLI));
      }
      case 5, 6 -> {
        apart = new ArrayList<>(List.of(random.nextInt(NODES)));
        if (random.nextInt(4) == 0) {
          apart.add(VOTERS);
        }
        part(apart);
        if (random.nextBoolean()) {
          // Some networks tell at once that a connection is gone.
          nodes.forEach(SimulatedNode::breakConnections);
        }
        time.afterNanos(random.nextLong(4_000 * MILLI), () -> apart = List.of());
      }
      case 7 -> node.takeOver();
      case 9, 10 -> {
        note("slow fsyncs of " + node.name());
        node.fsyncNanos = random.nextLong(30 * MILLI, 300 * MILLI);
        time.afterNanos(random.nextLong(12_000 * MILLI), () -> node.fsyncNanos = 0);
      }
      case 11 -> {
        note("long command on " + node.name());
        node.runLongCommand(random.nextLong(200 * MILLI, 2_500 * MILLI));
      }
      case 8 -> {
        note("stopped " + node.name());
        node.stop();
      }
      default -> {
        note("slow disk of " + node.name());
        node.slowDisk(random.nextLong(2_000 * MILLI), random.nextBoolean());
      }
    }
  }

  /** Whether another member has all that this one has told: no group survives the loss of all. */
  private boolean isSpare(SimulatedNode node) {
    Group group = voters.register.find("main");
    return group != null
        && nodes.stream().anyMatch(other -> other != node && group.has(other.name()));
  }

  /** A number that nobody was given before. */
  long nextNumber() {
    numbers++;
    return numbers;
  }

  boolean reaches(int one, int other) {
    return apart.contains(one) == apart.contains(other);
  }

  SimulatedNode node(String address) {
    return nodes.get(Integer.parseInt(address));
  }

  void note(String text) {
    notes.add(TimeUnit.NANOSECONDS.toMillis(time.nanos()) + " " + text);
  }

  /** A client asks one node, and then another, or the same again, without an end. */
  private void ask(int target) {
    written++;
    String value = random.nextInt(5) < 2 && target != onlyReadAt ? "v" + written : null;
    send(
        target,
        value,
        outcome ->
            again(
                outcome == Outcome.KNOWN && onlyReadAt < 0 ? target : random.nextInt(NODES),
                outcome == Outcome.REFUSED ? 20 : thinkMillis));
  }

  private enum Outcome {
    KNOWN,
    UNKNOWN,
    REFUSED
  }

  private void send(int target, @Nullable String value, Consumer<Outcome> then) {
    SimulatedNode node = nodes.get(target);
    String key = "k" + random.nextInt(KEYS);
    OneAnswer answer = new OneAnswer(key, value, time.nanos(), then);
    time.afterNanos(
        MILLI / 2,
        () ->
            node.inThisIncarnation(
                    _ -> {
                      if (node.ask(key, value, answer) != null) {
                        answer.refused();
                      }
                    })
                .accept(null));
  }

  private void again(int target, int millis) {
    if (areClientsSilent) {
      return;
    }
    time.afterNanos(random.nextLong(millis * MILLI) + MILLI, () -> ask(target));
  }

  /** Notes what became of one question, whether it is answered or not. */
  private final class OneAnswer implements SimulatedNode.Answered {
    private final String key;
    private final @Nullable String value;
    private final long invoked;
    private final Consumer<Outcome> then;
    private boolean over;

    OneAnswer(String key, @Nullable String value, long invoked, Consumer<Outcome> then) {
      this.key = key;
      this.value = value;
      this.invoked = invoked;
      this.then = then;
      time.afterNanos(2_000 * MILLI, () -> told(false, null));
    }

    /** It was not done: no part of the history. */
    void refused() {
      if (!over) {
        over = true;
        then.accept(Outcome.REFUSED);
      }
    }

    @Override
    public void told(boolean known, @Nullable String read) {
      if (over) {
        return;
      }
      over = true;
      long returned = known ? time.nanos() + MILLI / 2 : Long.MAX_VALUE;
      if (known || value != null) {
        history
            .computeIfAbsent(key, _ -> new ArrayList<>())
            .add(new Operation(invoked, returned, value, read));
      }
      if (known) {
        longestPause = Math.max(longestPause, time.nanos() - lastAcknowledged);
        lastAcknowledged = time.nanos();
      }
      answeredInCalm += known && calm ? 1 : 0;
      then.accept(known ? Outcome.KNOWN : Outcome.UNKNOWN);
    }
  }

  /** Whether the history is linearizable, and every requirement was met. */
  boolean isCorrect() {
    return violations == 0 && history.values().stream().allMatch(Linearizability::holds);
  }

  /**
   * Whether the nodes serve again once nothing fails any more. They cannot where the last member
   * has lost its disk: a leader may, just as the voters get to hear that it goes on alone.
   */
  boolean servesIfItCan() {
    Group group = voters.register.find("main");
    boolean can = group != null && nodes.stream().anyMatch(node -> group.has(node.name()));
    return !can || answeredInCalm > 0;
  }

  int operations() {
    return history.values().stream().mapToInt(List::size).sum();
  }

  /** What has happened, a line each. */
  String story() {
    return String.join("\n", notes);
  }
}
