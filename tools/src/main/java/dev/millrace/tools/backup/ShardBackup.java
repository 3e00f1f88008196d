package dev.millrace.tools.backup;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.aof.resync.BasePart;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.RestorePoint;
import dev.millrace.tools.backup.source.ListedNodes;
import dev.millrace.tools.backup.source.MasterSource;
import dev.millrace.tools.backup.target.BackupTarget;
import dev.millrace.tools.backup.target.BranchWriter;
import dev.millrace.tools.backup.target.NewBase;
import dev.millrace.tools.backup.target.Trouble;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.RespConnection;
import dev.millrace.tools.store.LocalFiles;
import dev.millrace.tools.terminal.Work;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Backs up one master into one target, reconnecting as needed. It keeps no dataset and executes no
 * command.
 *
 * <p>Owned by: one thread.
 */
final class ShardBackup {
  private static final int BUFFER_BYTES = 256 << 10;
  private static final long COMMIT_NANOS = TimeUnit.MILLISECONDS.toNanos(400);
  private static final long POLL_NANOS =
      TimeUnit.MILLISECONDS.toNanos(ReplicationLink.POLL_MILLIS / 2);
  private static final long LISTING_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  private static final long MINUTE_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final long WAIT_REPORT_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final String COUNTED =
      " counts this backup as a replica in WAIT, WAITAOF and min-replicas-to-write, although no"
          + " failover can promote it: while it runs, ask for one replica more";

  /**
   * If the master is demoted to a replica, the backup waits for a new master for this many
   * connection attempts, one second apart. Then it replicates from the demoted server. See {@link
   * #refuseIfJustDemoted}.
   */
  private static final int SUCCESSOR_ATTEMPTS = 5;

  /** The progress of {@code --once}. Only a cluster's shard gets beyond the first. */
  private enum Phase {
    CATCHING_UP,
    /** It goes on copying the stream until the {@link CommonEnd}. */
    AWAITING_OTHERS,
    ENDING
  }

  private final BackupPlan plan;
  private final MasterSource source;
  private final BackupTarget target;
  private final Consumer<String> report;
  private final Trouble failures;
  private final Trouble warnings;
  private final Trouble counted;
  private final SourceAge sourceAge;
  private final SyncMode mode = new SyncMode();
  private final RetryDelay retryDelay = new RetryDelay();
  private Phase phase = Phase.CATCHING_UP;
  private long polledNanos;
  private boolean isMasterShuttingDown;
  private int successorAttemptsLeft;
  private long end = -1;

  ShardBackup(BackupPlan plan, MasterSource source, BackupTarget target, Consumer<String> report) {
    this.plan = plan;
    this.source = source;
    this.target = target;
    this.report = report;
    this.failures = new Trouble(report);
    this.warnings = new Trouble(report);
    this.counted = new Trouble(report);
    this.sourceAge = new SourceAge(report);
    if (plan.once()) {
      plan.end().awaits(target);
    }
  }

  /**
   * Returns how far the stored backup lags behind its master. May be called from any thread.
   *
   * @param startMillis if the backup is still empty, the lag is the time since this moment
   */
  long lagMillis(long nowMillis, long startMillis) throws IOException {
    long complete = target.completeUntilMillis();
    return Math.max(sourceAge.staleMillis(), nowMillis - (complete == 0 ? startMillis : complete));
  }

  /** Runs the backup until it is stopped or, with {@code --once}, has caught up. */
  void run() throws IOException, InterruptedException {
    try (target) {
      target.acquire();
      BasePart ofEarlierRun = target.heldPart();
      for (Address master = source.master();
          master != null && !plan.isStopped();
          master = source.master()) {
        BasePart held = target.heldPart();
        boolean neededFile = mode.needsFile();
        try {
          connect(master);
          break;
        } catch (IOException e) {
          target.requireUsable();
          String cause = FileErrors.of(LocalFiles.withPath(target.localDirectory(), e));
          boolean hasAdvanced = hasAdvanced(held, target.heldPart(), ofEarlierRun);
          if (!neededFile && mode.needsFile()) {
            cause += ". The store is slow, so the next sync is not diskless";
          } else if (plan.once() && !hasAdvanced) {
            throw new IOException("the backup of " + master + " is incomplete: " + cause, e);
          }
          if (hasAdvanced) {
            retryDelay.reset();
          }
          pauseAfterFailure(master, cause);
        }
      }
    } finally {
      plan.end().arrived(target, System.nanoTime());
    }
    if (end >= 0) {
      report.accept("the backup ends at replication offset " + end);
    }
  }

  private void pauseAfterFailure(Address master, String cause) throws InterruptedException {
    int seconds = retryDelay.failed();
    String when = seconds == 1 ? "every second" : "in " + seconds + " s";
    reportFailure("not backing up " + master + ", retrying " + when + ": " + cause);
    do {
      var _ = plan.stop().await(1, TimeUnit.SECONDS);
    } while (--seconds > 0 && master.equals(source.master()));
  }

  /**
   * Whether the failed attempt made progress in downloading a resumable snapshot. If it did, the
   * backup retries, even with {@code --once}.
   */
  private static boolean hasAdvanced(
      @Nullable BasePart before, @Nullable BasePart after, @Nullable BasePart ofEarlierRun) {
    if (after == null) {
      return false;
    }
    if (before != null && before.base().equals(after.base())) {
      return after.position() > before.position();
    }
    // The master started a new snapshot. Receiving part of it is progress only if we did not expect
    // to resume an old one. Either we had none, or ours came from an earlier run and the master may
    // have deleted it since.
    return after.isResumed() && (before == null || before.equals(ofEarlierRun));
  }

  private void reportFailure(String text) {
    if (!plan.isStopped()) {
      failures.report(text);
    }
  }

  private void connect(Address master) throws IOException {
    target.flush();
    RespConnection server = plan.connect(master);
    try (ReplicationLink link = new ReplicationLink(server, plan.compress(), mode)) {
      refuseIfJustDemoted(server);
      Resumption resumption = findResumption(server, link.identifyMaster(warnings::report));
      if (link.isStock()) {
        counted.report(master + COUNTED);
      }
      link.handshake(target.heldPart());
      long psyncNanos = System.nanoTime();
      ReplicationLink.Sync sync =
          link.psync(
              resumption == null ? null : resumption.id(),
              resumption == null ? 0 : resumption.offset(),
              () -> {
                requireActive(master);
                if (System.nanoTime() - psyncNanos > WAIT_REPORT_NANOS) {
                  reportFailure("waiting for " + master + " to reply to PSYNC");
                }
              });
      RestorePoint divergence = resumption == null ? null : resumption.divergence();
      TimeMark known = target.lastKnown(sync.offset(), !sync.full() && divergence == null);
      try (MasterClock clock =
          new MasterClock(plan.login(), master, sync.id(), known, sourceAge, link.isStock())) {
        ReplicationLink.WaitCallback onWait =
            () -> {
              requireActive(master);
              poll(clock, link);
            };
        if (sync.full()) {
          retryDelay.fullSyncBegan();
          copyDataset(master, link, sync, onWait);
        } else if (divergence != null) {
          report.accept(
              "starting a new branch of the backup at offset "
                  + sync.offset()
                  + "; the old one is kept");
          target.fork(divergence, sync.id());
        }
        report.accept("following " + master + " from replication offset " + sync.offset());
        failures.end();
        retryDelay.reset();
        Branch.Base base = target.branches().getLast().bases().getLast();
        try (BranchWriter writer = target.append(sync.id());
            BaseRenewal renewal = new BaseRenewal(plan, link, target, writer, base)) {
          try (HeldStream held = new HeldStream(writer)) {
            follow(new Session(master, sync.id(), link, clock, writer, held, renewal), onWait);
          } finally {
            ListedNodes listed = source.listedNodes();
            if (listed == null || !listed.isOutdated()) {
              clock.keepSkipped();
              writer.commit(clock.takeUpTo(writer.received()));
              end = writer.received();
            }
          }
        }
      }
    }
  }

  private @Nullable Resumption findResumption(
      RespConnection server, @Nullable MasterFacts stockFacts) throws IOException {
    Resumption resumption = Resumption.find(target, server, this::reportFailure);
    if (resumption == null || stockFacts == null) {
      return resumption;
    }
    Branch branch = target.branches().getLast();
    for (Branch.Base base : branch.bases().reversed()) {
      if (base.offset() <= resumption.offset()) {
        return stockFacts.mayFollow(branch, base, this::reportFailure) ? resumption : null;
      }
    }
    return null;
  }

  /**
   * Throws if the server has just been demoted to a replica, so that the backup has time to find
   * the new master. The demoted server receives new writes late, so its timestamps would be wrong.
   * After a few attempts, the server is accepted anyway.
   */
  private void refuseIfJustDemoted(RespConnection server) throws IOException {
    if (!server.info("replication").text("role").equals("slave")) {
      successorAttemptsLeft = SUCCESSOR_ATTEMPTS;
    } else if (successorAttemptsLeft > 0) {
      successorAttemptsLeft--;
      throw new IOException("it is no longer the master");
    }
  }

  private void copyDataset(
      Address master,
      ReplicationLink link,
      ReplicationLink.Sync sync,
      ReplicationLink.WaitCallback onWait)
      throws IOException {
    report.accept(
        (target.branches().isEmpty()
                ? ""
                : "the stream cannot be resumed, so a new backup starts next to the old one: ")
            + "copying the dataset of "
            + master);
    NewBase.Dataset dataset = link.awaitDataset(sync, onWait);
    BasePart start = dataset.start();
    if (start != null && start.isResumed()) {
      report.accept("resuming at byte " + start.position() + " of " + start.base().bytes());
    }
    try (Work _ = Work.begin("copying the dataset", 0)) {
      target.begin(sync.id(), sync.offset(), 0, dataset);
    }
  }

  private record Session(
      Address master,
      ReplicationId id,
      ReplicationLink link,
      MasterClock clock,
      BranchWriter writer,
      HeldStream held,
      BaseRenewal renewal) {}

  private void follow(Session session, ReplicationLink.WaitCallback onWait) throws IOException {
    long from = session.writer.received();
    try (Work work = plan.once() ? Work.begin("copying the stream", 0) : null) {
      follow(
          session,
          onWait,
          () -> {
            if (work != null) {
              work.update(
                  session.writer.received() - from, session.clock.firstSampledOffset() - from);
            }
          });
    }
  }

  private void follow(Session session, ReplicationLink.WaitCallback onWait, Runnable progress)
      throws IOException {
    BranchWriter writer = session.writer;
    byte[] buffer = new byte[BUFFER_BYTES];
    long committedNanos = System.nanoTime() - COMMIT_NANOS;
    long prunedNanos = System.nanoTime() - MINUTE_NANOS;
    while (true) {
      onWait.run();
      boolean caughtUp = plan.once() && hasCaughtUp(session);
      if (caughtUp || System.nanoTime() - committedNanos >= COMMIT_NANOS) {
        awaitListingOfTargets(session, onWait);
        committedNanos = System.nanoTime();
        writer.commit(session.clock.takeUpTo(writer.received()));
        acknowledge(session);
        writer.rollIfOld();
        if ((phase == Phase.CATCHING_UP && renewBase(session))
            || caughtUp
            || System.nanoTime() - prunedNanos >= MINUTE_NANOS) {
          prunedNanos = System.nanoTime();
          target.prune(plan.retention());
        }
        if (caughtUp && !session.renewal.isInProgress()) {
          if (phase == Phase.ENDING || source.listedNodes() == null) {
            return;
          }
          phase = Phase.AWAITING_OTHERS;
          plan.end().arrived(target, System.nanoTime());
        }
      }
      progress.run();
      store(session, buffer, session.link.read(buffer, 0, buffer.length));
      // A request for an acknowledgement is not seen while it is held.
      if (writer.takeAckRequest() || session.renewal.awaitsOffset() || isMasterShuttingDown) {
        acknowledge(session);
      }
    }
  }

  private boolean hasCaughtUp(Session session) {
    if (phase == Phase.AWAITING_OTHERS && plan.end().isDue(System.nanoTime())) {
      phase = Phase.ENDING;
      session.clock.sampleAgain();
    }
    long wanted = session.clock.firstSampledOffset();
    return phase != Phase.AWAITING_OTHERS && wanted >= 0 && session.writer.received() >= wanted;
  }

  /** See {@link ListedNodes}. With {@code --once}, the poll at the end serves instead. */
  private void awaitListingOfTargets(Session session, ReplicationLink.WaitCallback onWait)
      throws IOException {
    ListedNodes listed = source.listedNodes();
    if (listed == null
        || plan.once()
        || session.writer.received() == session.writer.committed()
        || listed.covers(session.clock.clusterNodes())) {
      return;
    }
    long requestedNanos = listed.requestPoll();
    while (!listed.wasPolledAfter(requestedNanos)) {
      if (listed.isOutdated()) {
        reportFailure(
            "paused until the list of shards can be saved, because keys are moving to a new one");
      }
      onWait.run();
      LockSupport.parkNanos(LISTING_CHECK_NANOS);
    }
  }

  private void store(Session session, byte[] bytes, int length) throws IOException {
    try {
      session.renewal.downloadIfAnswered(session.id);
    } catch (IOException e) {
      renewalFailed(e);
    }
    if (session.renewal.awaitsOffset()) {
      session.held.hold(bytes, length, Environment.SYSTEM.monotonicMillis());
    } else {
      session.held.release();
      session.writer.append(bytes, length);
    }
  }

  /**
   * A stock master's FAILOVER hands over to the first replica that has acknowledged exactly its
   * offset, so a backup acknowledges one byte less. That satisfies WAIT, whose GETACK follows the
   * awaited write. Only a shutdown needs the last byte.
   */
  private void acknowledge(Session session) throws IOException {
    long offset = session.held.received();
    if (session.link.isStock() && !isMasterShuttingDown) {
      // The master starts from 0 and ignores less. No command ends at offset 1.
      offset = offset == 0 ? 1 : offset - 1;
    }
    session.link.acknowledge(offset, session.writer.committed());
  }

  /**
   * Adds a new base snapshot to the backup if its download has finished. Otherwise requests one if
   * it is due.
   *
   * @return whether a snapshot was added
   */
  private boolean renewBase(Session session) throws IOException {
    try {
      if (session.renewal.adoptIfReady()) {
        report.accept("took a new base at replication offset " + session.renewal.baseOffset());
        return true;
      }
      if (isMasterShuttingDown) {
        // The shutdown would wait for the base's connection too.
        session.renewal.close();
      } else {
        session.renewal.requestIfDue(session.master);
      }
    } catch (IOException e) {
      renewalFailed(e);
    }
    return false;
  }

  /** Only reports the failure, unless {@code --once} is set. */
  private void renewalFailed(IOException failure) throws IOException {
    if (plan.once()) {
      throw failure;
    }
    reportFailure(
        (target.heldPart() == null
                ? "cannot take a new base, retrying in a minute: "
                : "the transfer of a new base broke, and will be resumed: ")
            + FileErrors.of(failure));
  }

  private void requireActive(Address master) throws IOException {
    target.requireUsable();
    if (plan.isStopped()) {
      throw new IOException("it was stopped");
    }
    if (!master.equals(source.master())) {
      throw new IOException("it is no longer the master");
    }
  }

  private void poll(MasterClock clock, ReplicationLink link) throws IOException {
    if (polledNanos != 0 && System.nanoTime() - polledNanos < POLL_NANOS) {
      return;
    }
    isMasterShuttingDown = false;
    try {
      clock.poll();
      isMasterShuttingDown = link.isStock() && clock.isShuttingDown();
    } catch (IOException e) {
      if (plan.once()) {
        throw e;
      }
      reportFailure("cannot read the server's offset and time: " + FileErrors.of(e));
    }
    polledNanos = System.nanoTime();
  }
}
