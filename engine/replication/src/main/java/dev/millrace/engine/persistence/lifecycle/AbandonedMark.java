package dev.millrace.engine.persistence.lifecycle;

import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.ledger.LedgerFiles;
import dev.millrace.engine.admin.BackgroundThread;
import dev.millrace.engine.config.PersistenceSettings;
import dev.millrace.engine.persistence.rdb.DumpNote;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The AOF's file {@code ledger/abandoned}. It tells the next start that a server has stopped
 * relying on this AOF, although the AOF may go on growing for replicas.
 *
 * <p>A failing volume may refuse that file. So a dump says in an aux field if it was saved in place
 * of an AOF that may lack the mark, or beside one that was in use.
 *
 * <p>Owned by: executor thread. The static methods do I/O.
 */
public final class AbandonedMark {
  private static final Logger LOG = LoggerFactory.getLogger(AbandonedMark.class);

  private static final String AUX = "millrace-aof";
  private static final String ABANDONED = "abandoned";
  private static final String IN_USE = "in-use";

  private enum State {
    UNMARKED,
    MARKED,
    CHANGING,
    /** A change has failed. */
    UNKNOWN
  }

  private final PersistenceSettings settings;
  private final AofLifeCycle lifeCycle;
  private final BackgroundThread thread;
  private State state = State.UNMARKED;
  private volatile boolean hasHadAof;
  private boolean hasIgnoredUnmarkedAof;

  public AbandonedMark(
      PersistenceSettings settings, AofLifeCycle lifeCycle, BackgroundThread thread) {
    this.settings = settings;
    this.lifeCycle = lifeCycle;
    this.thread = thread;
  }

  /** Called by a start with {@code appendonly no}, after it has tried to mark the AOF. Does I/O. */
  public void startedWithoutAof() {
    Path directory = settings.logDirectory();
    hasIgnoredUnmarkedAof = Files.isDirectory(directory) && !isIn(directory);
  }

  /** What a dump that is saved now says about the AOF. */
  public Map<String, String> auxFields() {
    if (lifeCycle.isReadAtStart()) {
      return Map.of(AUX, lifeCycle.hasFailed() ? ABANDONED : IN_USE);
    }
    boolean mayLackMark = isWanted() ? state != State.MARKED : hasIgnoredUnmarkedAof;
    return mayLackMark ? Map.of(AUX, ABANDONED) : Map.of();
  }

  /** Whether the dump with these aux fields was saved in place of an AOF. */
  public static boolean isIn(Map<String, String> dumpAux) {
    return ABANDONED.equals(dumpAux.get(AUX));
  }

  /** Whether the dump with these aux fields was saved beside an AOF that was in use. */
  public static boolean isDeniedBy(Map<String, String> dumpAux) {
    return IN_USE.equals(dumpAux.get(AUX));
  }

  /** Makes the mark follow {@code appendonly}. A later call retries a change that has failed. */
  public void update() {
    if (lifeCycle.isForRestart() && lifeCycle.state() != LogState.STARTING) {
      hasHadAof = true;
    }
    State wanted = isWanted() ? State.MARKED : State.UNMARKED;
    if (state == wanted || state == State.CHANGING || lifeCycle.state() == LogState.STARTING) {
      return;
    }
    state = State.CHANGING;
    Path directory = settings.logDirectory();
    thread.run(
        () -> {
          write(directory, wanted == State.MARKED);
          return wanted;
        },
        (_, failure) -> {
          state = failure == null ? wanted : State.UNKNOWN;
          if (failure == null) {
            update();
          }
        });
  }

  /**
   * Whether {@code appendonly} was turned off for a persistent AOF, which an AOF in memory may have
   * replaced since. Any thread.
   */
  public boolean isWanted() {
    return lifeCycle.isForRestart() ? !lifeCycle.isAppendonlyOn() : hasHadAof;
  }

  /** Whether the server has left the persistent AOF, so that it no longer grows. Any thread. */
  public boolean isLeft() {
    return hasHadAof && !lifeCycle.isForRestart();
  }

  /** Whether the AOF in a directory is marked. */
  public static boolean isIn(Path directory) {
    return Files.exists(path(directory));
  }

  /** Marks an AOF if possible. Without the mark, a start may refuse to ignore that AOF. */
  public static void trySet(Path directory) {
    try {
      write(directory, true);
    } catch (IOException e) {
      LOG.info("Cannot mark {} as abandoned: {}", directory, e.toString());
    }
  }

  /** Removes the mark from an AOF that is used again. */
  public static void clear(Path directory) throws IOException {
    write(directory, false);
  }

  private static void write(Path directory, boolean isMarked) throws IOException {
    Path ledger = directory.resolve(LedgerFiles.DIRECTORY);
    if (isIn(directory) == isMarked || !Files.isDirectory(directory)) {
      return;
    }
    if (isMarked) {
      Files.createDirectories(ledger);
      try {
        Files.createFile(path(directory));
      } catch (IOException full) {
        // A rename needs no space, and the next start can do without the note.
        Files.move(DumpNote.pathIn(directory), path(directory));
      }
    } else {
      Files.delete(path(directory));
    }
    FileSegmentStore.syncDirectory(ledger);
  }

  private static Path path(Path directory) {
    return directory.resolve(LedgerFiles.DIRECTORY).resolve("abandoned");
  }
}
