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

  int minReplicas;

  /**
   * The index of a node to which clients send only reads, or -1 for none. This helps to expose
   * stale reads: a client that sent a write would wait for the commit instead of reading.
   */
  int onlyReadAt = -1;

  /** The value of {@code consensus-follower-reads}. */
  boolean followerReads;

  int followerReadsServed;

  private final SplittableRandom random;
  private final List<SimulatedNode> nodes = new ArrayList<>();
  private final Map<String, List<Operation>> history = new HashMap<>();
  private final List<String> trace = new ArrayList<>();

  // The nodes and voters on the minority side of the partition; empty if there is no partition.
  private List<Integer> partitioned = List.of();
  private int written;
  private long numbers;
  private int thinkMillis = 120;
  private boolean faultFree;
  private boolean areClientsStopped;
  private int faultFreeReplies;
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
      injectFault();
      time.advanceNanos(random.nextLong(2_500 * MILLI));
    }
    partitioned = List.of();
    nodes.forEach(node -> node.fsyncNanos = 0);
    restartAll();
    time.advanceNanos(12_000 * MILLI);
    if (nodes.stream().noneMatch(SimulatedNode::leads)) {
      // There is no leader yet, because a restarted node is waiting to hear from an in-sync replica
      // that lost its disk. Let that wait time out.
      advance(20_000);
    }
    faultFree = true;
    time.advanceNanos(2_000 * MILLI);
    return this;
  }

  void setThinkTime(int millis) {
    thinkMillis = millis;
  }

  void addClient(int target) {
    runClient(target);
  }

  /** Sends a single read to the given node. */
  void addReader(int target) {
    send(target, null, _ -> {});
  }

  boolean isInSync(SimulatedNode node) {
    Group group = voters.register.find("main");
    return group != null && group.has(node.name());
  }

  /** Counts the trace lines that contain this text. */
  long count(String text) {
    return trace.stream().filter(line -> line.contains(text)).count();
  }

  /** Stops all client requests. */
  void stopClients() {
    areClientsStopped = true;
  }

  void advance(long millis) {
    time.advanceNanos(millis * MILLI);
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
   * Advances time until there is a leader, but gives up silently after 10 s. That is too short if a
   * restarted node is waiting for an unreachable in-sync replica, because the node's timeout is
   * longer.
   */
  void awaitLeader() {
    for (int i = 0; i < 10 && nodes.stream().noneMatch(SimulatedNode::leads); i++) {
      advance(1_000);
    }
  }

  /** Checks that a client gets a reply within the next three seconds. */
  Simulation requireService() {
    faultFree = true;
    advance(3_000);
    require(faultFreeReplies > 0, "the group serves");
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
      runClient(random.nextInt(NODES));
    }
    time.advanceNanos(3_000 * MILLI);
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

  void partition(List<Integer> minority) {
    note("parted " + minority);
    partitioned = minority;
  }

  private void injectFault() {
    SimulatedNode node = nodes.get(random.nextInt(NODES));
    switch (random.nextInt(13)) {
      case 0, 1, 2 -> {
        boolean losesDisk = random.nextInt(4) == 0 && mayLoseDisk(node);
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
        partition(partitioned);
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
  private boolean mayLoseDisk(SimulatedNode node) {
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
    trace.add(TimeUnit.NANOSECONDS.toMillis(time.nanos()) + " " + text);
  }

  /**
   * Simulates one client. Sends a random command to the given node. When the command ends,
   * schedules the next one, which may go to another node.
   */
  private void runClient(int target) {
    written++;
    String value = random.nextInt(5) < 2 && target != onlyReadAt ? "v" + written : null;
    send(
        target,
        value,
        outcome ->
            scheduleNext(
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
    PendingRequest request = new PendingRequest(key, value, time.nanos(), then);
    time.afterNanos(
        MILLI / 2,
        () ->
            node.inThisIncarnation(
                    _ -> {
                      if (node.execute(key, value, request) != null) {
                        request.refused();
                      }
                    })
                .accept(null));
  }

  private void scheduleNext(int target, int millis) {
    if (areClientsStopped) {
      return;
    }
    time.afterNanos(random.nextLong(millis * MILLI) + MILLI, () -> runClient(target));
  }

  /** Records the outcome of one request. If no reply arrives in time, the outcome is unknown. */
  private final class PendingRequest implements SimulatedNode.ReplyListener {
    private final String key;
    private final @Nullable String value;
    private final long invoked;
    private final Consumer<Outcome> then;
    private boolean finished;

    PendingRequest(String key, @Nullable String value, long invoked, Consumer<Outcome> then) {
      this.key = key;
      this.value = value;
      this.invoked = invoked;
      this.then = then;
      time.afterNanos(2_000 * MILLI, () -> onReply(false, null));
    }

    /**
     * Called when the node rejects the command. The command had no effect, so it is left out of the
     * history.
     */
    void refused() {
      if (!finished) {
        finished = true;
        then.accept(Outcome.REFUSED);
      }
    }

    @Override
    public void onReply(boolean known, @Nullable String read) {
      if (finished) {
        return;
      }
      finished = true;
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
      faultFreeReplies += known && faultFree ? 1 : 0;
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
  boolean recoversIfPossible() {
    Group group = voters.register.find("main");
    boolean can = group != null && nodes.stream().anyMatch(node -> group.has(node.name()));
    return !can || faultFreeReplies > 0;
  }

  int operations() {
    return history.values().stream().mapToInt(List::size).sum();
  }

  /** The event trace, one event per line. */
  String traceText() {
    return String.join("\n", trace);
  }
}
