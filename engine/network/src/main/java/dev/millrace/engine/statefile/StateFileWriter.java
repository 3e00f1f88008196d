package dev.millrace.engine.statefile;

import dev.millrace.backlog.Cooldown;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Rewrites a whole state file, and tracks which changes are on disk. Cluster and Sentinel use this
 * class to send a vote or a new epoch only after it is saved. Otherwise a node could crash, forget
 * its vote or epoch, and issue it a second time.
 *
 * <p>Changes are numbered from 1. At most one write is in progress, and it covers all changes made
 * before it began. Later changes share the next write.
 *
 * <p>Owned by: the thread that owns the state.
 */
public final class StateFileWriter {
  private static final long RETRY_MILLIS = 1_000;

  /** Performs the file write. */
  @FunctionalInterface
  public interface Disk {
    /**
     * Starts writing the current state.
     *
     * @param then called on the owner's thread with the error, or with null once the file is
     *     fsynced
     */
    void write(Consumer<@Nullable String> then);
  }

  private record Waiter(long change, Consumer<@Nullable String> then) {}

  private final Disk disk;
  private final LongSupplier clockMillis;
  private final Consumer<@Nullable String> afterEachWrite;
  private final Queue<Waiter> waiters = new ArrayDeque<>();
  private long changes;
  private long saved;
  private boolean isWriting;
  private final Cooldown retry = new Cooldown(RETRY_MILLIS);

  /** A writer with nothing to save yet. */
  public StateFileWriter(Disk disk, LongSupplier clockMillis) {
    this(disk, clockMillis, failure -> {});
  }

  /**
   * Creates a writer with nothing to save yet.
   *
   * @param afterEachWrite receives the error message of each write, or null on success. It runs
   *     before the callbacks passed to {@link #save}.
   */
  public StateFileWriter(
      Disk disk, LongSupplier clockMillis, Consumer<@Nullable String> afterEachWrite) {
    this.disk = disk;
    this.clockMillis = clockMillis;
    this.afterEachWrite = afterEachWrite;
  }

  /** Records that the state has changed, and returns the number of that change. */
  public long changed() {
    return ++changes;
  }

  /** The number of the latest change; 0 before the first. */
  public long changes() {
    return changes;
  }

  /** Whether the latest write has failed. */
  public boolean isFailing() {
    return retry.wasStarted();
  }

  /** Whether the change with this number, as returned by {@link #changed}, is on disk. */
  public boolean isSaved(long change) {
    return change <= saved;
  }

  /**
   * Saves a change as soon as possible, without waiting for the retry delay after a failed write.
   *
   * @param then called with an error message, or with null once the change is on disk
   */
  public void save(long change, Consumer<@Nullable String> then) {
    if (isSaved(change)) {
      then.accept(null);
      return;
    }
    waiters.add(new Waiter(change, then));
    write();
  }

  /**
   * Writes unsaved changes. Does nothing while a write is in progress, or for a second after a
   * failed one.
   */
  public void writeIfDue() {
    if (!isSaved(changes) && retry.isOver(clockMillis.getAsLong())) {
      write();
    }
  }

  private void write() {
    if (isWriting) {
      return;
    }
    isWriting = true;
    long upTo = changes;
    disk.write(failure -> ended(upTo, failure));
  }

  private void ended(long upTo, @Nullable String failure) {
    isWriting = false;
    if (failure == null) {
      saved = upTo;
    }
    if (failure == null) {
      retry.cancel();
    } else {
      retry.start(clockMillis.getAsLong());
    }
    // Take the finished waiters off the queue before running any callback, because a callback may
    // start the next write.
    List<Waiter> served = new ArrayList<>();
    while (!waiters.isEmpty() && waiters.element().change() <= upTo) {
      served.add(waiters.remove());
    }
    afterEachWrite.accept(failure);
    if (!waiters.isEmpty()) {
      write();
    }
    served.forEach(waiter -> waiter.then().accept(failure));
  }
}
