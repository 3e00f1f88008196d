package dev.millrace.engine.persistence.stream;

import com.lmax.disruptor.EventHandler;
import dev.millrace.aof.append.DurableListener;
import dev.millrace.aof.append.JournalControl;
import dev.millrace.aof.append.JournalState;
import dev.millrace.backlog.Backlog;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.Pace;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.StreamBounds;
import dev.millrace.backlog.StreamEvent;
import dev.millrace.backlog.StreamRing;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.ReplicaCondition;
import dev.millrace.engine.persistence.files.ReplacedFiles;
import dev.millrace.engine.pipeline.ReplicationStream;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replication stream and where it is stored: backlog, stream ring, journal and AOF.
 *
 * <p>Threads: built and started by one thread, then owned by the thread that appends.
 */
public final class StreamStore {
  private static final Logger LOG = LoggerFactory.getLogger(StreamStore.class);

  private static final int WARN_EVERY_SECONDS = 5;

  /**
   * How long the journal thread may delay an AOF write that no client is waiting for. The delay
   * batches many commands into one write. Each write, including the thread's wake-up, costs as much
   * as dozens of commands.
   *
   * <p>Do not make the delay much longer. {@code DiskPressure} would mistake the delay plus
   * scheduling latency for a slow disk, and would stall writing clients.
   */
  private static final long JOURNAL_LINGER_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  private final Environment environment;
  private final Backlog backlog;
  private final CurrentAof aof;
  private final StreamRing<JournalControl> ring;
  private final Pace journalPace;
  private final ReplicationStream stream;
  private final DatasetPosition position;
  private boolean repliesAwaitFsync;
  private long replicasLingerNanos = Long.MAX_VALUE;

  /** Creates an empty replication stream at offset 0. Starts no thread. */
  public StreamStore(
      Environment environment,
      StreamBounds bounds,
      Config config,
      ReplicaCondition condition,
      DurableListener whenDurable) {
    this.environment = environment;
    backlog =
        new Backlog(
            0,
            config.replication.replBacklogSize.value(),
            bounds.blockBytes(),
            bounds.backlogBytesMax());
    config.replication.replBacklogSize.onChange(
        () -> backlog.retain(config.replication.replBacklogSize.value()));
    aof = new CurrentAof(environment, backlog, whenDurable);
    aof.spareFiles(new ReplacedFiles(config.persistence::rdbFile));
    ring =
        new StreamRing<>(
            environment,
            bounds.ringEvents(),
            (thread, event, failure) ->
                LOG.error("thread {} failed while processing event {}", thread, event, failure));
    journalPace = ring.addConsumer("journal", aof);
    journalPace.timeOutAfter(aof::idleNanos);
    stream =
        new ReplicationStream(
            backlog,
            ring,
            config.server.databases.intValue(),
            config.persistence.aofSegmentSize.value());
    position = new DatasetPosition(environment, stream, condition);
  }

  public ReplicationStream stream() {
    return stream;
  }

  public Backlog backlog() {
    return backlog;
  }

  public CurrentAof aof() {
    return aof;
  }

  public DatasetPosition position() {
    return position;
  }

  /**
   * Adds a consumer of the replication stream, which runs on its own thread. Call before {@link
   * #start}.
   */
  public Pace addConsumer(String threadName, EventHandler<StreamEvent<JournalControl>> consumer) {
    return ring.addConsumer(threadName, consumer);
  }

  /**
   * Resumes the replication stream where it ended before the restart. Call before anything is
   * appended.
   */
  public void resume(ReplicationHistory history, long offset) {
    position.history(history);
    stream.restartAt(offset, 0);
    stream.forgetSelected();
    backlog.handOver();
  }

  /**
   * Starts the threads that consume the replication stream, including the AOF writer. The caller
   * gives up ownership of the stream: the next thread to append becomes the owner.
   */
  public void start() {
    ring.start();
    backlog.handOver();
  }

  /** Sets whether replies wait for the fsync. If so, the journal writes without delay. */
  public void repliesAwaitFsync(boolean value) {
    repliesAwaitFsync = value;
    paceJournal();
  }

  public Pace journalPace() {
    return journalPace;
  }

  /**
   * Limits how long the journal thread may delay an AOF write. Replicas receive data only after it
   * is in the AOF, so the delay adds to their lag.
   */
  public void limitLinger(long lingerNanos) {
    if (lingerNanos != replicasLingerNanos) {
      replicasLingerNanos = lingerNanos;
      paceJournal();
    }
  }

  /** Wakes the journal, because a client is waiting for it. Any thread. */
  public void wakeJournal() {
    journalPace.wakeUp();
  }

  private void paceJournal() {
    long lingerNanos = repliesAwaitFsync ? 0 : JOURNAL_LINGER_NANOS;
    aof.pacedBy(journalPace, Math.min(lingerNanos, replicasLingerNanos));
  }

  /**
   * Tells the journal thread whether clients are stalled until the AOF catches up. If they are, the
   * thread is woken, and reports its progress after each AOF write.
   */
  public void awaitWrites(boolean awaited) {
    aof.notifyOfWrites(awaited);
    if (awaited) {
      journalPace.wakeUp();
    }
  }

  /**
   * Waits until all consumers have caught up, or the AOF has failed.
   *
   * @param executor runs a task on the thread that appends
   */
  public void awaitDrained(Consumer<Runnable> executor) throws InterruptedException {
    long startNanos = environment.nanoTime();
    long warnedSeconds = 0;
    CompletableFuture<Boolean> drained;
    do {
      CompletableFuture<Boolean> result = new CompletableFuture<>();
      executor.accept(() -> result.complete(stream.isDrained()));
      drained = result;
      if (aof.state().isWaiting()) {
        // Do not wait for disk space during shutdown. The unwritten data is reported as lost.
        aof.abortSpaceWait();
      }
      long seconds = TimeUnit.NANOSECONDS.toSeconds(environment.nanoTime() - startNanos);
      if (seconds >= warnedSeconds + WARN_EVERY_SECONDS) {
        warnedSeconds = seconds;
        LOG.warn("Waiting for the disk to write and fsync the AOF before exiting: {} s", seconds);
      }
      environment.sleep(TimeUnit.MILLISECONDS.toNanos(1));
    } while (!drained.join() && aof.state() != JournalState.FAILED);
  }

  /** Stops the threads and releases memory and files. Call after the executor has stopped. */
  public void close() throws IOException {
    ring.close();
    aof.close();
    stream.close();
    backlog.close();
  }

  public Environment environment() {
    return environment;
  }
}
