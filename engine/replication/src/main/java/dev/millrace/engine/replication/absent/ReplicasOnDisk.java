package dev.millrace.engine.replication.absent;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.engine.admin.OffExecutor;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.statefile.StateFileWriter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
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
public final class ReplicasOnDisk {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicasOnDisk.class);
  private static final long PROGRESS_MILLIS = 1000;

  // These offsets matter only if a replica restarts and is promoted before it reaches its master.
  private static final long INHERITED_PROGRESS_MILLIS = 10_000;

  /** The replicas that a server knows. */
  public record State(
      boolean isMaster,
      boolean hasStockSentinel,
      List<AbsentReplica> absent,
      List<AbsentReplica> connected,
      List<KnownReplica> inherited) {
    public State {
      absent = List.copyOf(absent);
    }

    private Map<ReplicaOf, KnownReplica.Status> inheritedAddresses() {
      return inherited.stream()
          .collect(Collectors.toMap(KnownReplica::address, KnownReplica::status, (one, _) -> one));
    }

    private List<AbsentReplica> inheritedPositions() {
      return inherited.stream().map(KnownReplica::position).toList();
    }
  }

  private final ReplicasFile file;
  private final OffExecutor thread;
  private final LongSupplier clockMillis;
  private final LongSupplier wallMillis;
  private final StateFileWriter writer;

  private State saved = new State(false, false, List.of(), List.of(), List.of());
  private long changedMillis;
  private boolean isFailing;

  public ReplicasOnDisk(
      ReplicasFile file, OffExecutor thread, LongSupplier clockMillis, LongSupplier wallMillis) {
    this.file = file;
    this.thread = thread;
    this.clockMillis = clockMillis;
    this.wallMillis = wallMillis;
    this.writer = new StateFileWriter(this::write, clockMillis, this::report);
  }

  /** Reads the previous run's state. An unreadable file does not prevent startup. */
  public ReplicasFile.Content read() {
    try {
      ReplicasFile.Content found =
          file.read().shifted(clockMillis.getAsLong() - wallMillis.getAsLong());
      saved =
          new State(
              found.wasMaster(),
              found.hasStockSentinel(),
              found.replicas(),
              List.of(),
              found.inherited());
      return found;
    } catch (IOException e) {
      LOG.warn(
          "Ignoring {}, so replicas that were absent before this start are not listed: {}",
          file.path(),
          FileErrors.of(e));
      long _ = writer.changed();
      return ReplicasFile.Content.EMPTY;
    }
  }

  /**
   * Discards the previous run's state by scheduling a rewrite of the file. Call at startup instead
   * of {@link #read}.
   */
  public void discardSaved() {
    long _ = writer.changed();
  }

  /**
   * Records the current replicas. A connect or disconnect triggers a rewrite of the {@link
   * ReplicasFile} immediately. Offset changes trigger at most one rewrite per second.
   */
  public void update(State now) {
    recordState(now, PROGRESS_MILLIS, INHERITED_PROGRESS_MILLIS);
    writer.writeIfDue();
  }

  /**
   * Writes the state of the last {@link #update}. Calls back later with the error, or with null on
   * success.
   */
  public void save(Consumer<@Nullable String> then) {
    writer.save(writer.changed(), then);
  }

  /** Writes any unsaved state on the calling thread. */
  public void close(State now) {
    recordState(now, 0, 0);
    if (!writer.isSaved(writer.changes())) {
      try {
        file.writeLast(content());
      } catch (IOException e) {
        report(FileErrors.of(e));
      }
    }
  }

  /** Takes the state if it differs, or if only offsets do and they are older than these times. */
  private void recordState(State now, long progressMillis, long inheritedProgressMillis) {
    long ageMillis = clockMillis.getAsLong() - changedMillis;
    boolean isChanged =
        !now.absent().equals(saved.absent())
            || now.connected().size() != saved.connected().size()
            || !now.inheritedAddresses().equals(saved.inheritedAddresses())
            || ((now.isMaster() != saved.isMaster()
                    || now.hasStockSentinel() != saved.hasStockSentinel())
                && !(saved.absent().isEmpty() && saved.connected().isEmpty()))
            || (ageMillis >= progressMillis
                && !withoutTimes(now.connected()).equals(withoutTimes(saved.connected())))
            || (ageMillis >= inheritedProgressMillis
                && !withoutTimes(now.inheritedPositions())
                    .equals(withoutTimes(saved.inheritedPositions())));
    if (isChanged) {
      saved = now;
      changedMillis = clockMillis.getAsLong();
      long _ = writer.changed();
    }
  }

  /** The file is not rewritten when only the times of last contact change. */
  private static List<AbsentReplica> withoutTimes(List<AbsentReplica> replicas) {
    return replicas.stream().map(each -> each.afterCrash(0)).toList();
  }

  private ReplicasFile.Content content() {
    List<AbsentReplica> all = new ArrayList<>(saved.absent());
    saved.connected().forEach(each -> all.add(each.afterCrash(changedMillis)));
    return new ReplicasFile.Content(
            saved.isMaster(), saved.hasStockSentinel(), all, saved.inherited())
        .shifted(wallMillis.getAsLong() - clockMillis.getAsLong());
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
