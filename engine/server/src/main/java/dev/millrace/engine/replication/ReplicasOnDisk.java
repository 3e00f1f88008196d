package dev.millrace.engine.replication;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.engine.admin.OffExecutor;
import dev.millrace.engine.statefile.StateFileWriter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link ReplicasFile} up to date on a background thread. Connected replicas are listed
 * too, because a crash of this server would disconnect them. Connects and disconnects are written
 * immediately, and offset changes once a second.
 *
 * <p>Owned by: executor thread. {@link #read} runs before the executor starts, and {@link #close}
 * after it has stopped.
 */
final class ReplicasOnDisk {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicasOnDisk.class);
  private static final long PROGRESS_MILLIS = 1000;

  private final ReplicasFile file;
  private final OffExecutor thread;
  private final LongSupplier clockMillis;
  private final LongSupplier wallMillis;
  private final StateFileWriter writer;

  private boolean wasMaster;
  private List<AbsentReplica> absent = List.of();
  // The connected replicas. Their last-contact times are set to 0, so that the file is not
  // rewritten when only those times change.
  private List<AbsentReplica> connected = List.of();
  private long changedMillis;
  private boolean isFailing;

  ReplicasOnDisk(
      ReplicasFile file, OffExecutor thread, LongSupplier clockMillis, LongSupplier wallMillis) {
    this.file = file;
    this.thread = thread;
    this.clockMillis = clockMillis;
    this.wallMillis = wallMillis;
    this.writer = new StateFileWriter(this::write, clockMillis, this::report);
  }

  /** Reads the previous run's state. An unreadable file does not prevent startup. */
  ReplicasFile.Content read() {
    try {
      ReplicasFile.Content found = file.read();
      wasMaster = found.wasMaster();
      absent = shifted(found.replicas(), clockMillis.getAsLong() - wallMillis.getAsLong());
      return new ReplicasFile.Content(wasMaster, absent);
    } catch (IOException e) {
      LOG.warn(
          "Ignoring {}, so replicas that were absent before this start are not listed: {}",
          file.path(),
          FileErrors.of(e));
      long _ = writer.changed();
      return new ReplicasFile.Content(false, List.of());
    }
  }

  /**
   * Discards the previous run's state by scheduling a rewrite of the file. Call at startup instead
   * of {@link #read}.
   */
  void discardSaved() {
    long _ = writer.changed();
  }

  /**
   * Records the current replicas. A connect or disconnect triggers a rewrite of the {@link
   * ReplicasFile} immediately. Offset changes trigger at most one rewrite per second.
   */
  void update(boolean isMaster, List<AbsentReplica> absentNow, List<AbsentReplica> connectedNow) {
    boolean isProgressDue = clockMillis.getAsLong() - changedMillis >= PROGRESS_MILLIS;
    recordState(isMaster, absentNow, connectedNow, isProgressDue);
    writer.writeIfDue();
  }

  /**
   * Writes the state of the last {@link #update}. Calls back later with the error, or with null on
   * success.
   */
  void save(Consumer<@Nullable String> then) {
    writer.save(writer.changed(), then);
  }

  /** Writes any unsaved state on the calling thread. */
  void close(boolean isMaster, List<AbsentReplica> absentNow, List<AbsentReplica> connectedNow) {
    recordState(isMaster, absentNow, connectedNow, true);
    if (!writer.isSaved(writer.changes())) {
      try {
        file.writeLast(content());
      } catch (IOException e) {
        report(FileErrors.of(e));
      }
    }
  }

  private void recordState(
      boolean isMaster,
      List<AbsentReplica> absentNow,
      List<AbsentReplica> connectedNow,
      boolean withProgress) {
    List<AbsentReplica> withoutTimes = new ArrayList<>();
    for (AbsentReplica each : connectedNow) {
      withoutTimes.add(each.afterCrash(0));
    }
    boolean isChanged =
        !absentNow.equals(absent)
            || withoutTimes.size() != connected.size()
            || (isMaster != wasMaster && !(absent.isEmpty() && connected.isEmpty()))
            || (withProgress && !withoutTimes.equals(connected));
    if (isChanged) {
      wasMaster = isMaster;
      absent = List.copyOf(absentNow);
      connected = withoutTimes;
      changedMillis = clockMillis.getAsLong();
      long _ = writer.changed();
    }
  }

  private ReplicasFile.Content content() {
    List<AbsentReplica> all = new ArrayList<>(absent);
    connected.forEach(each -> all.add(each.afterCrash(changedMillis)));
    return new ReplicasFile.Content(
        wasMaster, shifted(all, wallMillis.getAsLong() - clockMillis.getAsLong()));
  }

  /** Converts between the monotonic clock and the file's Unix times. */
  private static List<AbsentReplica> shifted(List<AbsentReplica> replicas, long millis) {
    return replicas.stream().map(each -> each.withSince(each.sinceMillis() + millis)).toList();
  }

  private void write(Consumer<@Nullable String> then) {
    ReplicasFile.Content content = content();
    thread.run(
        () -> {
          file.write(content);
          return content;
        },
        (_, failure) -> then.accept(failure == null ? null : FileErrors.of(failure)));
  }

  private void report(@Nullable String failure) {
    if (failure != null && !isFailing) {
      LOG.warn(
          "Cannot save the positions of replicas to {}; a restart would list them as they were: {}",
          file.path(),
          failure);
    }
    isFailing = failure != null;
  }
}
