package dev.millrace.bench;

import dev.millrace.aof.LogForReplicas;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.append.DurableListener;
import dev.millrace.aof.append.Journal;
import dev.millrace.aof.append.JournalControl;
import dev.millrace.aof.append.JournalState;
import dev.millrace.aof.core.FsyncPolicy;
import dev.millrace.aof.core.LogOptions;
import dev.millrace.backlog.Backlog;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.backlog.StreamRing;
import dev.millrace.engine.recovery.stream.UnitScanner;
import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The server's write path without a server: backlog, ring, journal thread and AOF in a temporary
 * directory. The journal fsyncs only on request.
 *
 * <p>Owned by: the benchmark's thread, which acts as the executor.
 */
final class DiskStream implements AutoCloseable {
  private static final int BLOCK_BYTES = 1 << 20;
  private static final long LIMIT_BYTES = 256L << 20;
  private static final int RING_EVENTS = 4096;
  private static final long POLL_NANOS = TimeUnit.MICROSECONDS.toNanos(20);

  private final Path directory = ServerProcess.newDirectory("millrace-bench-");
  private final SegmentedLog log;
  private final Backlog backlog;
  private final StreamRing<JournalControl> ring;
  private final Journal journal;

  DiskStream(long retainBytes) throws IOException {
    log =
        LogForReplicas.startIn(
            LogOptions.DEFAULTS.withFsync(FsyncPolicy.NO),
            directory.resolve("log"),
            new UnitScanner(),
            System::currentTimeMillis,
            0,
            ReplicationHistory.startingWith(ReplicationId.random(new SplittableRandom(1))));
    backlog = new Backlog(0, retainBytes, BLOCK_BYTES, LIMIT_BYTES);
    journal = log.newJournal(backlog, offset -> {}, (state, why) -> {}, System::nanoTime);
    ring =
        new StreamRing<>(
            Environment.SYSTEM, RING_EVENTS, (thread, event, failure) -> failure.printStackTrace());

    ring.addConsumer("journal", journal).timeOutAfter(journal::idleNanos);
    ring.start();
  }

  Backlog backlog() {
    return backlog;
  }

  SegmentedLog log() {
    return log;
  }

  void append(long address, long bytes) {
    backlog.append(address, bytes);
  }

  /** Publishes the appended bytes to the journal, and waits while the backlog is full. */
  void publish() {
    backlog.publish();
    ring.tryPublishAppended(backlog.appendedOffset(), 0);
    while (!backlog.hasRoom(1)) {
      backOff();
    }
  }

  /** Starts a new segment at the current offset. */
  void roll() {
    control(JournalControl.ROLL);
  }

  /** Waits until everything published has been written to the file. */
  void awaitWritten() {
    while (log.writtenOffset() < backlog.appendedOffset()) {
      backOff();
    }
  }

  /** Waits until everything published is fsynced. */
  void awaitDurable() {
    Arrivals arrivals = new Arrivals();
    DurableListener listener = arrivals::set;
    control(new JournalControl.Fsync(listener));
    arrivals.await(backlog.appendedOffset());
  }

  private void control(JournalControl control) {
    backlog.publish();
    while (!ring.tryPublishControl(control, backlog.appendedOffset(), 0)) {
      backOff();
    }
  }

  private void backOff() {
    ring.flush();
    if (journal.state() == JournalState.FAILED) {
      throw new IllegalStateException("the journal has failed");
    }
    LockSupport.parkNanos(this, POLL_NANOS);
  }

  @Override
  public void close() throws IOException {
    control(new JournalControl.Stop(journal));
    while (journal.state() != JournalState.STOPPED) {
      backOff();
    }
    ring.close();
    log.close();
    backlog.close();
    ServerProcess.delete(directory);
  }
}
