package dev.millrace.engine.consensus.voter;

import dev.millrace.engine.admin.info.InfoWriter;
import dev.millrace.engine.config.ReplicaOf;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks whether this voter can vote and is up to date, and starts recovery if it has lost Raft log
 * entries.
 *
 * <p>Threads: one samples the local state. Three poll the other voters, and may block until a
 * timeout. The executor reads only the results, from volatile fields.
 */
final class VoterHealth implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(VoterHealth.class);
  private static final int SAMPLE_MILLIS = 50;
  private static final int POLL_MILLIS = 200;
  private static final int POLLS_SKIPPED_WHILE_HEALTHY = 4;

  /**
   * How long a voter still counts as up to date after it has lost its Raft leader. This is longer
   * than a Raft election takes, so clients do not notice elections.
   */
  private static final long LEADERLESS_GRACE_NANOS = TimeUnit.SECONDS.toNanos(3);

  private static final long STUCK_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final long BETWEEN_TRANSFERS_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final RaftVoters raft;
  private final RaftProbe probe;
  private final CatchUp catchUp;
  private final Consumer<String> failed;
  private final ScheduledExecutorService threads =
      Executors.newScheduledThreadPool(
          4, Thread.ofPlatform().daemon().name("voter-health-", 0).factory());

  private volatile VoterReport own;
  private volatile long healthyNanos = System.nanoTime() - LEADERLESS_GRACE_NANOS;
  private volatile long lagEntries;
  private volatile Finding finding = Finding.NONE;

  // Accessed only by the polling thread.
  private int polls;
  private long progressIndex = -1;
  private long progressNanos = System.nanoTime();
  private long nextTransferNanos = System.nanoTime();

  // Accessed only by the sampling thread.
  private VoterState logged = VoterState.CANDIDATE;

  /** A condition that can be detected only by querying the other voters. */
  private enum Finding {
    NONE,
    STUCK,
    REMOVED
  }

  /**
   * Starts watching; {@code failed} is called with the reason if the voter can never vote again.
   */
  VoterHealth(
      RaftVoters raft,
      RaftProbe probe,
      CatchUp catchUp,
      DeploymentWatch deployment,
      Consumer<String> failed) {
    this.raft = raft;
    this.probe = probe;
    this.catchUp = catchUp;
    this.failed = failed;
    own = raft.report();
    repeat(this::sample, SAMPLE_MILLIS);
    repeat(this::poll, POLL_MILLIS);
    repeat(deployment::run, POLL_MILLIS);
  }

  private interface Check {
    void run() throws IOException;
  }

  private void repeat(Check check, int millis) {
    Runnable guarded =
        () -> {
          try {
            check.run();
          } catch (IOException | RuntimeException e) {
            fail(e.toString());
          }
        };
    var _ = threads.scheduleWithFixedDelay(guarded, 0, millis, TimeUnit.MILLISECONDS);
  }

  private void fail(String reason) {
    if (!threads.isShutdown()) {
      failed.accept(reason);
    }
  }

  VoterState state() {
    VoterState state = own.state();
    if (finding == Finding.REMOVED) {
      return VoterState.NOT_A_MEMBER;
    }
    boolean isRunning = state.isHealthy() || state == VoterState.CANDIDATE;
    boolean isBehind = !catchUp.mayVote() || finding == Finding.STUCK;
    return isRunning && isBehind ? VoterState.CATCHING_UP : state;
  }

  /**
   * Returns why this voter's copy of the groups' state may be stale, or null if it is up to date.
   */
  @Nullable String problem() {
    VoterState state = state();
    boolean isElecting =
        state == VoterState.CANDIDATE && System.nanoTime() - healthyNanos < LEADERLESS_GRACE_NANOS;
    return state.isHealthy() || isElecting ? null : state.problem();
  }

  /** All voters, as far as this one knows. */
  List<ReplicaOf> voters() {
    return own.voters();
  }

  /** Samples the local Raft state immediately. Must not be called on the executor thread. */
  synchronized void refresh() {
    own = raft.report();
  }

  private void sample() {
    refresh();
    VoterState state = state();
    if (state.isHealthy()) {
      healthyNanos = System.nanoTime();
    }
    if (state != logged && state.isHealthy()) {
      LOG.info("This voter is voting, as Raft {} in term {}", state.label(), own.term());
      logged = state;
    } else if (state != logged && problem() != null) {
      LOG.warn("Not ready: {}", state.problem());
      logged = state;
    }
  }

  private void poll() throws IOException {
    if (state().isHealthy() && polls++ % (POLLS_SKIPPED_WHILE_HEALTHY + 1) != 0) {
      return;
    }
    List<VoterReport> others = probe.ask(own.others());
    VoterReport local = raft.report();
    catchUp.updateElectable(Stream.concat(others.stream(), Stream.of(local)).toList());
    VoterReport leader = local.state() == VoterState.LEADER ? null : VoterReport.leaderOf(others);
    lagEntries = leader == null ? 0 : Math.max(0, leader.appliedIndex() - local.appliedIndex());
    if (local.appliedIndex() != progressIndex || lagEntries == 0) {
      progressIndex = local.appliedIndex();
      progressNanos = System.nanoTime();
    }
    if (leader != null) {
      boolean isStuck = System.nanoTime() - progressNanos > STUCK_NANOS;
      finding =
          !leader.voters().contains(local.voter())
              ? Finding.REMOVED
              : isStuck ? Finding.STUCK : Finding.NONE;
    } else if (local.state() == VoterState.LEADER) {
      finding = Finding.NONE;
    }
    if (local.state() == VoterState.FAILED && finding != Finding.REMOVED) {
      fail("the Raft server has stopped");
    } else if (leader != null && finding == Finding.STUCK && needsNewLeader(local, leader)) {
      recover(local, leader, others);
    } else if (!catchUp.mayVote()
        && (CatchUp.isComplete(local, others) || catchUp.hasRecoveredEntries(local, leader))) {
      catchUp.end();
    }
  }

  /**
   * Whether this voter has lost log entries or has been stalled for a long time. A new Raft leader
   * fixes both, because it restarts replication from scratch.
   */
  private boolean needsNewLeader(VoterReport local, VoterReport leader) {
    return CatchUp.hasLostEntries(local, leader)
        || System.nanoTime() - progressNanos > BETWEEN_TRANSFERS_NANOS;
  }

  /**
   * Forces a change of Raft leader so that this voter gets its lost entries again. A Ratis leader
   * never resends entries that a follower has acknowledged, but a new leader does. Leadership goes
   * to an up-to-date follower; if there is none, a new election is held.
   */
  private void recover(VoterReport local, VoterReport leader, List<VoterReport> others)
      throws IOException {
    if (catchUp.mayVote() && CatchUp.hasLostEntries(local, leader)) {
      LOG.warn("This voter's directory lacks Raft entries that it once had; catching up");
      catchUp.begin();
    }
    ReplicaOf next =
        others.stream()
            .filter(each -> each.state() == VoterState.FOLLOWER)
            .filter(each -> each.lastIndex() >= leader.appliedIndex())
            .map(VoterReport::voter)
            .findFirst()
            .orElse(null);
    boolean canElect = next != null || others.stream().allMatch(VoterReport::isReachable);
    if (canElect && System.nanoTime() - nextTransferNanos >= 0) {
      nextTransferNanos = System.nanoTime() + BETWEEN_TRANSFERS_NANOS;
      try {
        raft.transferLeadership(next);
      } catch (IOException e) {
        LOG.warn(
            "Cannot change the Raft leader in order to catch up, will retry: {}", e.toString());
      }
    }
  }

  /** Asks all voters for their state. Blocks, so the executor must not call it. */
  List<VoterReport> reports() {
    VoterReport self = raft.report();
    List<VoterReport> all = new ArrayList<>(probe.ask(self.others()));
    all.add(self);
    return all;
  }

  /**
   * Returns each voter's state and lag in Raft entries, one per line. Blocks, so the executor must
   * not call it.
   */
  List<String> status() {
    VoterReport self = own;
    List<VoterReport> all = reports();
    all.sort(Comparator.comparing(each -> each.voter().text()));
    long newest = all.stream().mapToLong(VoterReport::appliedIndex).max().orElse(-1);
    return all.stream()
        .map(each ->
            each.voter().text()
                + " state="
                + (each.voter().equals(self.voter()) ? state() : each.state()).label()
                + " lag="
                + (each.isReachable() ? newest - each.appliedIndex() : -1))
        .toList();
  }

  /** The voter's fields of INFO. */
  void write(InfoWriter out) {
    VoterReport report = own;
    ReplicaOf leader = report.leader();
    out.field("voter_address", report.voter().text());
    out.field("voter_state", state().label());
    out.field("voter_ready", problem() == null);
    out.field("voter_count", report.voters().size());
    out.field("voter_raft_leader", leader == null ? "" : leader.text());
    out.field("voter_raft_term", report.term());
    out.field("voter_last_index", report.lastIndex());
    out.field("voter_applied_index", report.appliedIndex());
    out.field("voter_lag_entries", lagEntries);
  }

  @Override
  public void close() throws IOException {
    threads.shutdownNow();
    probe.close();
  }
}
