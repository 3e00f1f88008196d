package dev.millrace.engine.following.sync;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.persistence.lifecycle.AofLifeCycle;
import dev.millrace.engine.persistence.lifecycle.LogReaders;
import dev.millrace.engine.persistence.stream.CurrentAof;
import dev.millrace.engine.pipeline.ExecutorCalls;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces the live dataset and AOF with a fully loaded dataset and its AOF, following the steps of
 * {@link AofLifeCycle}. In one of these steps, the executor atomically swaps the dataset,
 * replication stream and history.
 *
 * <p>Owned by: the master link thread.
 */
public final class DatasetSwitch {
  private static final Logger LOG = LoggerFactory.getLogger(DatasetSwitch.class);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  /**
   * The dataset to install.
   *
   * @param content the loaded keys, which the executor owns after the swap
   * @param libraries the dataset's function libraries
   * @param offset the dataset's replication offset, at which the stream continues
   * @param database the database selected at that offset
   * @param history the replication IDs after the switch
   * @param incomplete whether the dataset lacks the master's earlier keys (repl-sync-less)
   */
  public record Next(
      IncomingDataset content,
      List<byte[]> libraries,
      long offset,
      int database,
      ReplicationHistory history,
      boolean incomplete) {}

  /** The AOF of the new dataset, which replaces the current AOF. */
  public interface ReplacementAof {
    /** The AOF to be replaced, or null if there is none. */
    @Nullable SegmentedLog oldLog();

    /**
     * Whether the old AOF can still be replaced. Checked after writes to the old AOF have stopped.
     */
    default boolean canReplace(boolean isOldLogComplete) {
      return true;
    }

    /** Whether the new AOF continues the old one after a gap. */
    default boolean keepsOldFiles() {
      return false;
    }

    /**
     * Replaces the old AOF, which must no longer have a writer, nor readers unless it {@link
     * #keepsOldFiles} (law L5).
     */
    void replaceOldLog(ReplicationHistory history) throws IOException;
  }

  /** The steps of a switch, in order. A step that cannot complete yet is retried. */
  private enum Step {
    /**
     * Waits until no snapshot is using the AOF, and no other replacement of the AOF is in progress.
     */
    BEGIN_CHANGE,
    AWAIT_JOURNAL_END,
    /**
     * Records that the old dataset no longer matches the replication stream, because the next steps
     * replace its AOF.
     */
    LEAVE_FORMER,
    /**
     * Waits until we have stopped sending AOF files to our own replicas. They are already
     * disconnected, so each transfer stops at its next chunk.
     */
    AWAIT_READERS,
    REPLACE_FILES,
    /**
     * Waits until the journal and feeder threads have processed the whole replication stream. Then
     * replaces the live dataset with the new one.
     */
    EXCHANGE_DATASETS,
    START_JOURNAL,
    DONE,
    CANCELLED
  }

  private final Environment environment;
  private final ExecutorCalls executor;
  private final LiveDataset liveDataset;
  private final CurrentAof aof;

  public DatasetSwitch(ExecutorCalls executor, LiveDataset liveDataset, CurrentAof aof) {
    this.environment = executor.environment();
    this.executor = executor;
    this.liveDataset = liveDataset;
    this.aof = aof;
  }

  /**
   * Replaces the live dataset and the AOF, and returns when that is done.
   *
   * @throws IOException if the new dataset could not be installed, or its AOF could not be started
   */
  public void run(MasterLink link, ReplacementAof log, Next next)
      throws IOException, InterruptedException {
    if (!next.libraries().isEmpty()) {
      liveDataset.loadLua();
    }
    String refusal =
        executor.call(() -> liveDataset.beginSwitch(link, log.oldLog(), next.libraries()));
    if (refusal != null) {
      throw new IOException(refusal);
    }
    if (new Session(link, log, next).run() == Step.CANCELLED) {
      throw new IOException(
          "the master link was closed, or the AOF changed, before the new dataset was in place");
    }
  }

  private final class Session {

    private final MasterLink link;
    private final ReplacementAof log;
    private final Next next;
    private AofLifeCycle.@Nullable Change change;

    Session(MasterLink link, ReplacementAof log, Next next) {
      this.link = link;
      this.log = log;
      this.next = next;
    }

    Step run() throws IOException, InterruptedException {
      Step step = Step.BEGIN_CHANGE;
      Consumer<AofLifeCycle.Change> end = begun -> begun.failed("the switch was interrupted");
      try {
        while (step != Step.DONE && step != Step.CANCELLED) {
          Step nextStep = runStep(step);
          if (nextStep == step) {
            environment.sleep(POLL_NANOS);
          }
          step = nextStep;
        }
        end =
            step == Step.DONE
                ? AofLifeCycle.Change::done
                : begun -> begun.cancel("it is not wanted");
        return step;
      } catch (IOException e) {
        LOG.error("Cannot replace the AOF, will retry: {}", FileErrors.of(e));
        end = begun -> begun.failed(FileErrors.osError(e));
        throw e;
      } finally {
        endChange(end);
      }
    }

    private void endChange(Consumer<AofLifeCycle.Change> end) {
      AofLifeCycle.Change begun = change;
      if (begun != null) {
        executor.submit(() -> end.accept(begun));
      }
    }

    private Step runStep(Step step) throws IOException, InterruptedException {
      return switch (step) {
        case BEGIN_CHANGE -> {
          change = executor.call(liveDataset::beginChange);
          yield change != null ? Step.AWAIT_JOURNAL_END : link.isClosed() ? Step.CANCELLED : step;
        }
        case AWAIT_JOURNAL_END ->
            executor.call(() -> liveDataset.isOldLogIdle(change()))
                    || (link.isClosed() && change().hasJournalEnded())
                ? Step.LEAVE_FORMER
                : step;
        case LEAVE_FORMER -> leaveOldLog();
        case AWAIT_READERS -> {
          SegmentedLog oldLog = log.oldLog();
          // A reader of files that stay is no obstacle, and a slow one would fail the switch.
          if (oldLog != null && !log.keepsOldFiles()) {
            LogReaders.awaitNone(environment, oldLog, () -> {});
          }
          yield Step.REPLACE_FILES;
        }
        case REPLACE_FILES -> {
          log.replaceOldLog(next.history());
          next.content().handOver();
          yield Step.EXCHANGE_DATASETS;
        }
        case EXCHANGE_DATASETS ->
            switch (executor.call(() -> liveDataset.switchTo(link, change(), next))) {
              case DONE -> Step.START_JOURNAL;
              case NOT_YET -> step;
              case GIVEN_UP -> Step.CANCELLED;
            };
        case START_JOURNAL -> {
          change().startJournal(log.oldLog());
          yield Step.DONE;
        }
        case DONE, CANCELLED -> step;
      };
    }

    private Step leaveOldLog() throws IOException, InterruptedException {
      // The server may have started another AOF before this dataset switch began. Continue only if
      // the current AOF is the one that we planned to replace.
      if (aof.current() == log.oldLog()
          && log.canReplace(change().isFormerComplete())
          && executor.call(() -> liveDataset.markDiverged(link, log.keepsOldFiles()))) {
        return Step.AWAIT_READERS;
      }
      if (executor.call(liveDataset::canKeepOldLog)) {
        change().resumeFormer();
      }
      return Step.CANCELLED;
    }

    private AofLifeCycle.Change change() {
      return Objects.requireNonNull(change);
    }
  }
}
