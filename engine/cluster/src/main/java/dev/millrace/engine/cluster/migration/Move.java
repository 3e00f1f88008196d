package dev.millrace.engine.cluster.migration;

import dev.millrace.aof.transfer.ReplicationCounters;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.cluster.migration.TargetNode.Source;
import dev.millrace.engine.cluster.state.Handoffs;
import dev.millrace.engine.cluster.state.Handoffs.Outcome;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.following.connection.MasterLinkSettings;
import dev.millrace.engine.following.link.LinkState;
import dev.millrace.engine.following.link.MasterLink;
import java.io.IOException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives a {@link Task} through each {@link Stage} of a slot migration.
 *
 * <p>Owned by: its own thread, which waits for the source and for the executor.
 */
final class Move implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(Move.class);

  /** The length of the write pause on the source node, which then resumes writes automatically. */
  private static final long PAUSE_MILLIS = Handoffs.PAUSE_MILLIS_MAX;

  /**
   * Once the source has paused writes, this node must take over the slots within this time. That
   * leaves half of the pause for news of the takeover to spread.
   */
  private static final long CLAIM_MILLIS = PAUSE_MILLIS / 2;

  /**
   * This node must catch up with the migration source within this time before it may ask the source
   * to pause writes. That keeps the pause short.
   */
  private static final long CATCH_UP_MILLIS = 20;

  /**
   * How long this node waits for its own replicas to acknowledge the imported data. If they take
   * longer, it does not ask the source to pause writes yet.
   */
  private static final long REPLICAS_MILLIS = PAUSE_MILLIS / 4;

  private static final long QUORUM_MILLIS = 2_000;
  private static final long POLL_MILLIS = 50;

  /**
   * The maximum random delay before a retry. The jitter keeps competing imports from colliding
   * again.
   */
  private static final long RETRY_MILLIS_MAX = 500;

  private static final String REPLICAS_BEHIND =
      "a replica of this node has not acknowledged the imported keys; repair it, or remove it with"
          + " CLUSTER FORGET";

  private static final String CHANGED = "the cluster or the copied keys changed during the handoff";
  private static final String AOF_BEHIND = "the AOF of this node has not stored the imported keys";

  private final Task task;
  private final TargetNode target;
  private final MasterLinkSettings settings;
  private final SourceFeed feed;
  private final Environment environment;
  private final Retries retries;
  private @Nullable Source source;
  private @Nullable MasterLink link;
  private @Nullable SourceControl control;
  private String linkError = "";

  Move(Task task, TargetNode target, SlotFinder finder, MasterLinkSettings settings) {
    this.task = task;
    this.target = target;
    this.settings = settings;
    this.feed = new SourceFeed(task.slots(), finder, target);
    this.environment = target.environment();
    this.retries = new Retries(nowMillis());
  }

  @Override
  public void run() {
    try {
      while (!task.stage().isOver()) {
        step();
      }
    } catch (CancellationException | InterruptedException canceled) {
      LOG.info("Migration of slots {} was cancelled", task.ranges());
    } catch (RuntimeException e) {
      fail(String.valueOf(e.getMessage()));
    } finally {
      disconnect();
      feed.close();
    }
  }

  private void step() throws InterruptedException {
    Source owner = target.sourceOf(task.slots());
    RuntimeException refusal = feed.fatalError();
    String giveUpReason = retries.failure(task.lastError(), feed.fullSyncs(), nowMillis());
    if (owner == null) {
      fail("the slots no longer belong to a single other master");
    } else if (refusal != null) {
      fail(String.valueOf(refusal.getMessage()));
    } else if (giveUpReason != null) {
      fail(giveUpReason);
    } else {
      try {
        advance(owner, follow(owner));
      } catch (IOException e) {
        retry(String.valueOf(e.getMessage()));
      }
    }
  }

  private void fail(String why) {
    LOG.warn("Migration of slots {} to this node failed: {}", task.ranges(), why);
    task.end(Stage.FAILED, why, environment.currentTimeMillis());
  }

  private void retry(String why) throws InterruptedException {
    LOG.info("Retrying the migration of slots {}: {}", task.ranges(), why);
    task.retry(why);
    closeControl();
    sleep(environment.newRandom().nextLong(POLL_MILLIS, RETRY_MILLIS_MAX));
  }

  /** Returns a link to the current owner of the slots. */
  private MasterLink follow(Source owner) throws IOException {
    MasterLink open = link;
    if (owner.equals(source) && open != null) {
      String error = open.downReason();
      if (!error.equals(linkError)) {
        linkError = error;
        task.retry(error);
      }
      return open;
    }
    disconnect();
    if (!owner.equals(source)) {
      source = owner;
      task.source(owner.id());
      retries.progressed(nowMillis());
    }
    requireMillrace(owner.address());
    if (!owner.stream().equals(owner.address())) {
      requireMillrace(owner.stream());
    }
    LOG.info(
        "Importing slots {} from {}:{}",
        task.ranges(),
        owner.stream().host(),
        owner.stream().port());
    linkError = "";
    MasterLink created = new MasterLink(owner.stream(), feed, settings, new ReplicationCounters());
    link = created;
    retries.progressed(nowMillis());
    created.start();
    return created;
  }

  /** A stock source could not reject a late claim, and would lose the writes that precede it. */
  private void requireMillrace(ReplicaOf node) throws IOException {
    try (SourceControl probe = new SourceControl(node, task.slots(), settings)) {
      long _ = probe.offset();
    }
  }

  private void disconnect() {
    closeControl();
    MasterLink open = link;
    link = null;
    if (open != null) {
      open.close();
      try {
        open.awaitEnd();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private void closeControl() {
    SourceControl open = control;
    control = null;
    if (open != null) {
      close(open);
    }
  }

  private static void close(SourceControl connection) {
    try {
      connection.close();
    } catch (IOException e) {
      LOG.debug("Error closing the connection to the migration source: {}", e.toString());
    }
  }

  private void advance(Source owner, MasterLink open) throws IOException, InterruptedException {
    RuntimeException failure = feed.failure();
    if (failure != null && open.isConnected()) {
      open.disconnect(String.valueOf(failure.getMessage()));
      sleep(POLL_MILLIS);
      return;
    }
    // Wait until the link is up and the source's snapshot is copied. Offsets cannot be compared
    // before that, because the applied offset may still belong to a previous source master.
    if (!open.isConnected() || !feed.hasBase()) {
      if (open.state() == LinkState.SYNC && feed.isFullSyncAccepted()) {
        retries.progressed(nowMillis());
      }
      task.stage(feed.hasBase() ? Stage.FOLLOWING : Stage.COPYING);
      sleep(POLL_MILLIS);
      return;
    }
    if (target.wasFlushed(task.slots())) {
      throw copyAgain("this node was flushed during the import");
    }
    task.stage(Stage.FOLLOWING);
    SourceControl connection = controlConnection(owner);
    if (isCaughtUp(connection)) {
      task.stage(Stage.TAKING_OVER);
      takeOver(owner, connection);
    } else {
      sleep(POLL_MILLIS);
    }
  }

  /** Makes the next attempt start with a full sync. */
  private IOException copyAgain(String why) {
    disconnect();
    feed.discard();
    return new IOException(why);
  }

  private SourceControl controlConnection(Source owner) throws IOException {
    SourceControl open = control;
    if (open == null) {
      open = new SourceControl(owner.address(), task.slots(), settings);
      control = open;
    }
    return open;
  }

  /**
   * Whether this node and its replicas have nearly caught up with the migration source. If so, the
   * source needs to pause writes only briefly to hand over the slots.
   */
  private boolean isCaughtUp(SourceControl connection) throws IOException, InterruptedException {
    long end = connection.offset();
    boolean applied = isApplied(end, nowMillis() + CATCH_UP_MILLIS);
    retries.recordLag(Math.max(0, end - feed.offset()), nowMillis());
    if (!applied) {
      task.waitsFor("this node has not caught up with the source's writes");
      return false;
    }
    long copied = target.requestAcks();
    if (!isReplicated(copied, nowMillis() + REPLICAS_MILLIS)) {
      task.waitsFor(REPLICAS_BEHIND);
      if (target.isSyncingReplica()) {
        retries.progressed(nowMillis());
      }
      return false;
    }
    // A disk that is too slow for the handoff would make every attempt pause the source in vain.
    if (!isStored(copied, nowMillis() + CLAIM_MILLIS)) {
      task.waitsFor(AOF_BEHIND);
      return false;
    }
    return true;
  }

  private boolean isApplied(long offset, long deadlineMillis) throws InterruptedException {
    return awaitCondition(deadlineMillis, () -> feed.offset() >= offset) && feed.hasBase();
  }

  private boolean isReplicated(long offset, long deadlineMillis) throws InterruptedException {
    return awaitCondition(deadlineMillis, () -> target.isReplicated(offset));
  }

  private boolean isStored(long offset, long deadlineMillis) throws InterruptedException {
    return awaitCondition(deadlineMillis, () -> target.hasStored(offset));
  }

  private boolean awaitCondition(long deadlineMillis, BooleanSupplier condition)
      throws InterruptedException {
    while (!condition.getAsBoolean()) {
      if (nowMillis() > deadlineMillis) {
        return false;
      }
      sleep(1);
    }
    return true;
  }

  /**
   * Pauses the source's writes, catches up, and takes ownership of the slots.
   *
   * @throws IOException if the handoff must be retried
   */
  private void takeOver(Source owner, SourceControl connection)
      throws IOException, InterruptedException {
    awaitDurableCopy();
    if (target.mustRequest(owner)) {
      request(owner, connection);
    } else {
      claim(owner, connection);
    }
  }

  /** Between shards with voters: the request's commit also commits the copy that precedes it. */
  private void request(Source owner, SourceControl connection)
      throws IOException, InterruptedException {
    long start = nowMillis();
    long end = connection.pauseWrites(PAUSE_MILLIS);
    try {
      awaitLastWrite(end, start);
      CompletableFuture<Outcome> decided = target.request(task.slots(), owner, end);
      if (decided == null) {
        throw new IOException(CHANGED);
      }
      task.waitsFor("the source has not confirmed that it has given up the slots");
      switch (await(decided)) {
        case OWNED -> complete(nowMillis() - start);
        case LOST -> throw copyAgain("the source's write pause ended before it got the request");
        case UNKNOWN ->
            fail(
                "this node stopped leading; its successor takes the slots if the source has"
                    + " released them");
      }
    } finally {
      resumeWrites(connection);
    }
  }

  /** Unlike {@code join}, this ends when the server stops. */
  private static Outcome await(CompletableFuture<Outcome> decided) throws InterruptedException {
    try {
      return decided.get();
    } catch (ExecutionException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  private void awaitLastWrite(long end, long startMillis) throws IOException, InterruptedException {
    if (!isApplied(end, startMillis + CLAIM_MILLIS)) {
      throw new IOException("timed out waiting for the source's last write");
    }
  }

  /** Takes the slots by a greater config epoch, as {@link Handoffs} describes. */
  private void claim(Source owner, SourceControl connection)
      throws IOException, InterruptedException {
    target.saveNodeFile();
    long epoch = target.reserveEpochs();
    if (!awaitCondition(nowMillis() + QUORUM_MILLIS, target::hasEpochs)) {
      throw new IOException("a majority of the masters has not replied on the cluster bus");
    }
    long start = nowMillis();
    long end = connection.pauseWrites(PAUSE_MILLIS);
    try {
      awaitLastWrite(end, start);
      long copied = target.requestAcks();
      if (!isReplicated(copied, start + CLAIM_MILLIS)) {
        throw new IOException(REPLICAS_BEHIND);
      }
      if (!isStored(copied, start + CLAIM_MILLIS)) {
        throw new IOException(AOF_BEHIND);
      }
      connection.reserve(epoch, PAUSE_MILLIS);
      CompletableFuture<Outcome> decided = target.claim(task.slots(), owner, copied);
      if (decided == null) {
        throw new IOException(CHANGED);
      }
      finish(decided, connection, start);
    } finally {
      resumeWrites(connection);
    }
  }

  /** The source has had most keys on disk for long, and deletes them after the handoff. */
  private void awaitDurableCopy() throws IOException, InterruptedException {
    long copied = target.requestFsync();
    if (!awaitCondition(nowMillis() + Retries.STALLED_MILLIS_MAX, () -> target.isFsynced(copied))) {
      throw new IOException(AOF_BEHIND);
    }
  }

  private void finish(
      CompletableFuture<Outcome> decided, SourceControl connection, long startMillis)
      throws IOException, InterruptedException {
    keepPaused(decided, connection);
    if (decided.join() == Outcome.LOST) {
      // This node failed to take ownership of the slots. It did not apply the source's writes
      // during the attempt, so its data may be stale. Copy the slots again.
      throw copyAgain("the source kept the slots under a greater epoch");
    }
    complete(nowMillis() - startMillis);
  }

  private void complete(long pausedMillis) {
    task.writesHeld(pausedMillis);
    LOG.info(
        "Slots {} imported; writes to them were paused for {} ms",
        task.ranges(),
        task.writesHeldMillis());
    task.waitsFor("");
    task.end(Stage.COMPLETED, "", environment.currentTimeMillis());
  }

  /** Keeps writes paused on the migration source until it is decided which node owns the slots. */
  private void keepPaused(CompletableFuture<Outcome> decided, SourceControl connection)
      throws InterruptedException {
    while (!awaitCondition(nowMillis() + PAUSE_MILLIS / 4, decided::isDone)) {
      task.waitsFor("the source has not confirmed that it has given up the slots");
      // A silent source must not delay the report of success. After a loss it must still resume.
      CompletableFuture<Void> interruption =
          decided.thenAccept(outcome -> {
            if (outcome == Outcome.OWNED) {
              close(connection);
            }
          });
      try {
        connection.extendPause(PAUSE_MILLIS);
      } catch (IOException e) {
        LOG.debug("Cannot extend the source's write pause: {}", e.toString());
        Outcome _ = await(decided);
      } finally {
        interruption.cancel(false);
      }
    }
  }

  private void sleep(long millis) throws InterruptedException {
    environment.sleep(TimeUnit.MILLISECONDS.toNanos(millis));
  }

  private long nowMillis() {
    return environment.monotonicMillis();
  }

  private void resumeWrites(SourceControl connection) {
    try {
      connection.resumeWrites();
    } catch (IOException e) {
      LOG.debug(
          "Cannot tell the source to resume writes; it resumes them after its timeout: {}",
          e.toString());
    }
  }
}
