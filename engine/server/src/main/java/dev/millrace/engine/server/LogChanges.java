package dev.millrace.engine.server;

import dev.millrace.aof.JournalState;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.persistence.DiskLog;
import dev.millrace.engine.pipeline.ExecutorCalls;
import dev.millrace.engine.pipeline.RequestRing;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** The log's keeper, and who has it put another log in place; wired. */
final class LogChanges {
  final LogKeeper keeper;
  final LogRenewal renewal;
  final LogStarter starter;
  final LogForStart kept;
  private final DiskLog disk;

  LogChanges(
      Config config,
      LogDirectories directories,
      StreamParts stream,
      SnapshotParts snapshots,
      RequestRing requests,
      Supplier<ReplicationHistory> history,
      Supplier<DatasetPosition> position,
      Loading loading,
      Runnable flushEffects) {
    disk = stream.log;
    keeper = new LogKeeper(config, stream.log, stream.backlog, stream.stream, flushEffects);
    renewal =
        new LogRenewal(
            keeper,
            stream.log,
            snapshots.snapshots,
            snapshots.headers::ofBase,
            history,
            () -> position.get().diverged(false));
    starter =
        new LogStarter(
            keeper,
            stream.log,
            new LogPlaces(config, directories, history),
            requests,
            () -> snapshots.snapshots.isRunning() || renewal.isUnderWay() || loading.isUnderWay());
    kept = new LogForStart(config.persistence.appendonly, keeper, starter);
  }

  /**
   * The server stops, and no snapshot goes on: the log ends with the stream. If one is about to
   * take its place, that is the one to end. Not for the executor.
   */
  void end(ExecutorCalls executor) throws InterruptedException {
    executor.run(starter::end);
    while (executor.call(() -> renewal.isAtWork() || starter.isAtWork())) {
      if (disk.state() == JournalState.DISK_FULL) {
        // No room will come while we wait.
        disk.giveUp();
      }
      TimeUnit.MILLISECONDS.sleep(1);
    }
    executor.run(keeper::end);
  }
}
