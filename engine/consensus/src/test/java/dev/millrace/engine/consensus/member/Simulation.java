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
 * A seeded, deterministic simulation of three nodes, their voters and several clients under
 * crashes, pauses, partitions, lost or slow disks, and clock drift.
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

  int copiesWanted;

  /**
   * The index of a node to which clients send only reads, or -1 for none. Scenarios use this to
   * expose stale reads, which a write could hide because it waits for its commit.
   */
  int onlyReadAt = -1;

  /** The value of {@code consensus-follower-reads}. */
  boolean followerReads;

  int followerReadsServed;

  private final SplittableRandom random;
  private final List<SimulatedNode> nodes = new ArrayList<>();
  private final Map<String, List<Operation>> history = new HashMap<>();
  private final List<String> notes = new ArrayList<>();

  // The nodes and voters on the minority side of the partition; empty if there is no partition.
  private List<Integer> partitioned = List.of();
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

  /** Injects the given number of failures, followed by a fault-free period. */
  Simulation run(int failures) {
    followerReads = random.nextBoolean();
    begin();
    for (int i = 0; i < failures; i++) {
      fail();
      time.passNanos(random.nextLong(2_500 * MILLI));
    }
    partitioned = List.of();
    nodes.forEach(node -> node.fsyncNanos = 0);
    restartAll();
    time.passNanos(12_000 * MILLI);
    if (nodes.stream().noneMatch(SimulatedNode::leads)) {
      // There is no leader yet, because a restarted node is waiting to hear from an in-sync replica
      // that lost its disk. Let that wait time out.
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

  /** Sends a single read to the given node. */
  void addReader(int target) {
    send(target, null, _ -> {});
  }

  boolean isMember(SimulatedNode node) {
    Group group = voters.register.find("main");
    return group != null && group.has(node.name());
  }

  /** Counts the trace lines that contain this text. */
  long count(String text) {
    return notes.stream().filter(line -> line.contains(text)).count();
  }

  /** Stops all client requests. */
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

  /**
   * Advances time until there is a leader, for at most 10 s. A restarted node waits longer than 10
   * s for unreachable in-sync replicas. So if the election needs that wait to time out, this method
   * returns without a leader.
   */
  void awaitLeader() {
    for (int i = 0; i < 10 && nodes.stream().noneMatch(SimulatedNode::leads); i++) {
      pass(1_000);
    }
  }

  /** Checks that a client gets a reply within the next three seconds. */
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
    partitioned = some;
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
        partitioned = new ArrayList<>(List.of(random.nextInt(NODES)));
        if (random.nextInt(4) == 0) {
          partitioned.add(VOTERS);
        }
        part(partitioned);
        if (random.nextBoolean()) {
          // Sometimes the partition resets connections instead of silently dropping packets.
          nodes.forEach(SimulatedNode::breakConnections);
        }
        time.afterNanos(random.nextLong(4_000 * MILLI), () -> partitioned = List.of());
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

  /**
   * Returns whether the simulation may destroy this node's disk. That is allowed only if another
   * node is in sync, because no group can recover after all its in-sync nodes have lost their
   * disks.
   */
  private boolean isSpare(SimulatedNode node) {
    Group group = voters.register.find("main");
    return group != null
        && nodes.stream().anyMatch(other -> other != node && group.has(other.name()));
  }

  /** Returns a unique entry number. */
  long nextNumber() {
    numbers++;
    return numbers;
  }

  boolean reaches(int one, int other) {
    return partitioned.contains(one) == partitioned.contains(other);
  }

  SimulatedNode node(String address) {
    return nodes.get(Integer.parseInt(address));
  }

  void note(String text) {
    notes.add(TimeUnit.NANOSECONDS.toMillis(time.nanos()) + " " + text);
  }

  /**
   * Simulates one client. Sends a random command to the given node. When the command ends,
   * schedules the next one, which may go to another node.
   */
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

  /** Records the outcome of one request. If no reply arrives in time, the outcome is unknown. */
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

    /**
     * Called when the node rejects the command. The command had no effect, so it is left out of the
     * history.
     */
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

  /** Returns whether the client history is linearizable and every {@link #require} check passed. */
  boolean isCorrect() {
    return violations == 0 && history.values().stream().allMatch(Linearizability::holds);
  }

  /**
   * Returns whether the group serves clients again after the faults end. Also returns true if all
   * in-sync nodes have lost their disks, because no group can recover from that. For example, the
   * leader may lose its disk just as it removes its last in-sync replica.
   */
  boolean servesIfItCan() {
    Group group = voters.register.find("main");
    boolean can = group != null && nodes.stream().anyMatch(node -> group.has(node.name()));
    return !can || answeredInCalm > 0;
  }

  int operations() {
    return history.values().stream().mapToInt(List::size).sum();
  }

  /** The event trace, one event per line. */
  String story() {
    return String.join("\n", notes);
  }
}
