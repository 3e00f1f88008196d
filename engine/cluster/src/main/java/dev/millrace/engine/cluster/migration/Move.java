package dev.millrace.engine.cluster.migration;

import dev.millrace.engine.cluster.migration.TargetNode.Source;
import dev.millrace.engine.following.MasterLink;
import dev.millrace.engine.following.MasterLinkSettings;
import dev.millrace.engine.replication.ReplicationCounters;
import java.io.IOException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes a {@link Task} from {@link Stage} to stage.
 *
 * <p>Owned by: its own thread, which waits for the source and for the executor.
 */
final class Move implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(Move.class);

  /** What a source does on its own after so long: let writes run again. */
  private static final long HOLD_MILLIS = 1_000;

  /** The slots are claimed in the first half of that, so that all know in the second. */
  private static final long CLAIM_MILLIS = HOLD_MILLIS / 2;

  /** A source's last write is done here so soon that clients can wait for it. */
  private static final long CLOSE_MILLIS = 20;

  private static final long LOOK_MILLIS = 50;
  private static final long RETRY_MILLIS = 1_000;

  private final Task task;
  private final TargetNode target;
  private final MasterLinkSettings settings;
  private final SourceFeed feed;
  private @Nullable Source source;
  private @Nullable MasterLink link;
  private @Nullable SourceQuestions questions;
  private String linkTrouble = "";

  /** Nothing happens yet. */
  Move(Task task, TargetNode target, SlotFinder finder, MasterLinkSettings settings) {
    this.task = task;
    this.target = target;
    this.settings = settings;
    this.feed = new SourceFeed(task.slots(), finder, target);
  }

  @Override
  public void run() {
    try {
      while (!task.stage().isOver()) {
        goOn();
      }
    } catch (CancellationException canceled) {
      LOG.info("Migration of slots {} was cancelled", task.ranges());
    } catch (InterruptedException | RuntimeException e) {
      fail(String.valueOf(e.getMessage()));
    } finally {
      unlink();
      feed.close();
    }
  }

  private void goOn() throws InterruptedException {
    Source owner = target.sourceOf(task.slots());
    RuntimeException refusal = feed.refusal();
    if (owner == null) {
      fail("the slots no longer belong to a single other master");
    } else if (refusal != null) {
      fail(String.valueOf(refusal.getMessage()));
    } else {
      follow(owner);
      try {
        advance(owner);
      } catch (IOException e) {
        retry(String.valueOf(e.getMessage()));
      }
    }
  }

  private void fail(String why) {
    LOG.warn("Migration of slots {} to this node failed: {}", task.ranges(), why);
    task.end(Stage.FAILED, why, System.currentTimeMillis());
  }

  private void retry(String why) throws InterruptedException {
    LOG.info("Retrying the migration of slots {}: {}", task.ranges(), why);
    task.retry(why);
    closeQuestions();
    Thread.sleep(RETRY_MILLIS);
  }

  /** Has the stream come from who has the slots now. */
  private void follow(Source owner) throws InterruptedException {
    MasterLink open = link;
    if (owner.equals(source) && open != null) {
      String trouble = open.downReason();
      if (!trouble.equals(linkTrouble)) {
        linkTrouble = trouble;
        task.retry(trouble);
      }
      return;
    }
    LOG.info(
        "Importing slots {} from {}:{}",
        task.ranges(),
        owner.stream().host(),
        owner.stream().port());
    unlink();
    source = owner;
    linkTrouble = "";
    task.source(owner.id());
    MasterLink made = new MasterLink(owner.stream(), feed, settings, new ReplicationCounters());
    link = made;
    made.start();
  }

  private void unlink() {
    closeQuestions();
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

  private void closeQuestions() {
    SourceQuestions open = questions;
    questions = null;
    if (open != null) {
      try {
        open.close();
      } catch (IOException e) {
        LOG.debug("Error closing the connection to the migration source: {}", e.toString());
      }
    }
  }

  private void advance(Source owner) throws IOException, InterruptedException {
    Stage stage = task.stage();
    if (!feed.hasBase()) {
      task.stage(Stage.COPYING);
      Thread.sleep(LOOK_MILLIS);
    } else if (stage == Stage.COPYING) {
      task.stage(Stage.FOLLOWING);
    } else if (stage == Stage.FOLLOWING && isClose(owner)) {
      task.stage(Stage.TAKING_OVER);
    } else if (stage == Stage.TAKING_OVER && !takeOver(owner)) {
      task.stage(Stage.FOLLOWING);
      retry("timed out waiting for the source's last write");
    }
  }

  private SourceQuestions ask(Source owner) throws IOException {
    SourceQuestions open = questions;
    if (open == null) {
      open = new SourceQuestions(owner.address(), settings);
      questions = open;
    }
    return open;
  }

  /** Whether what the source does now is done here a moment later. */
  private boolean isClose(Source owner) throws IOException, InterruptedException {
    long end = ask(owner).offset();
    if (reaches(end, CLOSE_MILLIS)) {
      return true;
    }
    Thread.sleep(LOOK_MILLIS);
    return false;
  }

  private boolean reaches(long offset, long withinMillis) throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(withinMillis);
    while (feed.offset() < offset) {
      if (System.nanoTime() - deadline > 0 || !feed.hasBase()) {
        return false;
      }
      Thread.sleep(1);
    }
    return feed.hasBase();
  }

  /** Whether the slots are ours now. */
  private boolean takeOver(Source owner) throws IOException, InterruptedException {
    SourceQuestions open = ask(owner);
    target.saveNodeFile();
    long start = System.nanoTime();
    CompletableFuture<Void> heard = null;
    try {
      long end = open.holdWrites(task.slots(), HOLD_MILLIS);
      if (reaches(end, CLAIM_MILLIS - millisSince(start))) {
        heard = target.takeOver(task.slots(), owner, () -> task.writesHeld(millisSince(start)));
      }
      if (heard != null) {
        awaitHeard(heard, open);
      }
    } finally {
      letWritesRun(open);
    }
    if (heard == null) {
      return false;
    }
    if (open.holdsAll()) {
      task.writesHeld(millisSince(start));
    }
    LOG.info(
        "Slots {} imported; writes to them were paused for {} ms",
        task.ranges(),
        task.writesHeldMillis());
    task.end(Stage.COMPLETED, "", System.currentTimeMillis());
    return true;
  }

  private static long millisSince(long startNanos) {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
  }

  /**
   * The slots are ours, and nobody may write to them elsewhere until their old master knows:
   * however long our disk takes.
   */
  private void awaitHeard(CompletableFuture<Void> heard, SourceQuestions open)
      throws InterruptedException {
    while (!heard.isDone()) {
      try {
        heard.get(HOLD_MILLIS / 4, TimeUnit.MILLISECONDS);
      } catch (TimeoutException late) {
        try {
          open.holdWrites(task.slots(), HOLD_MILLIS);
        } catch (IOException e) {
          // It is gone, or knows by another way.
          return;
        }
      } catch (java.util.concurrent.ExecutionException e) {
        throw new IllegalStateException(e);
      }
    }
  }

  private void letWritesRun(SourceQuestions open) {
    try {
      open.letWritesRun(task.slots());
    } catch (IOException e) {
      LOG.debug(
          "Cannot tell the source to resume writes; it resumes them after its timeout: {}",
          e.toString());
    }
  }
}
