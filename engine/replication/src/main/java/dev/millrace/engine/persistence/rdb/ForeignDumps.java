package dev.millrace.engine.persistence.rdb;

import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.files.FileStamp;
import dev.millrace.aof.files.WholeFile;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.Release;
import dev.millrace.engine.persistence.files.LogDirectories;
import dev.millrace.engine.persistence.files.OldLogs;
import dev.millrace.engine.recovery.RdbAux;
import dev.millrace.engine.recovery.RdbHistory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a save from overwriting a <em>foreign</em> RDB file: any with data other than the one that
 * this server last saved or loaded. The server's own earlier dump, put back, is foreign too.
 *
 * <p>After a restart, the AOF's {@link DumpNote} names the latest dump. Releases up to 0.7.0 did
 * not note their saves, and a new or restored AOF has no note. Then a dump counts as the latest
 * only if the base names it.
 *
 * <p>The note also names a foreign dump that was there while the server ran, such as that of a
 * backup job. The next start then knows that it was not put back.
 *
 * <p>Owned by: the executor thread during the start. Afterwards a lock keeps {@link #replace} and
 * {@link #notePresent} apart, which the executor never calls.
 */
public final class ForeignDumps {
  private static final Logger LOG = LoggerFactory.getLogger(ForeignDumps.class);

  /** The aux field by which a base hands the fingerprint of {@link #latest} to the next start. */
  private static final String LATEST_AUX = "millrace-dump";

  /** The aux field that marks the files of a server that notes each of its saves. */
  private static final String NOTED_AUX = "millrace-dump-noted";

  private static final String SUFFIX = ".not-loaded-";

  /** Two servers that save to the same file would otherwise fill the disk (law L7). */
  private static final int RENAMES_MAX = 3;

  private final Environment environment;
  private final Config config;
  private final DumpNote note;
  private final Lock lock = new ReentrantLock();
  private int renames;
  private volatile boolean hasDump;

  /** The RDB file as the note last saw it; null if there was none. */
  private @Nullable FileStamp notedStamp;

  /** The dump that was last loaded or saved. The executor reads it too. */
  private volatile DumpIdentity latest = DumpIdentity.NONE;

  /** Where {@link #latest} belongs. CONFIG SET can point the next save at another file. */
  private @Nullable Path latestFile;

  public ForeignDumps(
      Environment environment,
      Config config,
      LogDirectories directories,
      BooleanSupplier isAofLeft) {
    this.environment = environment;
    this.config = config;
    this.note = new DumpNote(config.persistence, directories, isAofLeft);
  }

  /** Records that the start loads the file, or finds that there is none. */
  public void own(Path file) {
    Map<String, String> aux = auxOf(file);
    // The next start with the same configuration needs a dump, even if the AOF is turned on.
    hasDump = Files.isRegularFile(file) || !config.persistence.appendonly.value();
    latestFile = file;
    // The latest dump may only have been moved away for a while.
    latest =
        aux == null
            ? note.read(file).stream().findFirst().orElse(DumpIdentity.NONE)
            : DumpIdentity.of(aux);
  }

  /** Records in the AOF which dump is in the directory now. Reads that only if it has changed. */
  public void notePresent() throws IOException {
    lock.lock();
    try {
      Path file = config.persistence.rdbFile();
      FileStamp stamp =
          FileSegmentStore.existing(WholeFile.directoryOf(file))
              .stamp(String.valueOf(file.getFileName()));
      if (!Objects.equals(stamp, notedStamp) || !note.isInPlace()) {
        Map<String, String> aux = auxOf(file);
        hasDump |= aux != null;
        note.write(file, latest, aux == null ? DumpIdentity.NONE : DumpIdentity.of(aux));
        // A file that could not be read is tried again.
        notedStamp = aux == null ? null : stamp;
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Whether there is an RDB file to keep current, or the server started without an AOF. Any thread.
   */
  public boolean hasDump() {
    return hasDump;
  }

  /**
   * Warns of a foreign RDB file when the start loads an AOF with the given base and history. A dump
   * with writes that the AOF has lost counts as foreign, so that no save overwrites them.
   */
  public void warnIfForeign(@Nullable Path base, ReplicationHistory history) throws IOException {
    Path file = config.persistence.rdbFile();
    Map<String, String> aux = auxOf(file);
    boolean hasLostWrites = aux != null && hasWritesAfter(history, aux);
    if (!hasData(file) || (aux != null && !hasLostWrites && isLatestAtStart(file, aux, base))) {
      own(file);
      return;
    }
    hasDump = true;
    latestFile = file;
    latest =
        note.read(file).stream().findFirst().filter(_ -> !hasLostWrites).orElse(DumpIdentity.NONE);
    LOG.warn(
        "{} was not loaded: the dataset comes from the AOF. To load that file instead, stop the"
            + " server with SHUTDOWN NOSAVE, move {} away and start again. A save first renames"
            + " the file to {}{}<number>",
        file,
        config.persistence.logDirectory(),
        file.getFileName(),
        SUFFIX);
  }

  private static boolean hasWritesAfter(ReplicationHistory history, Map<String, String> aux) {
    RdbHistory saved = RdbHistory.of(aux);
    long shared = saved == null ? -1 : history.validUpTo(saved.history().id());
    return saved != null && shared >= 0 && shared < saved.writesEnd(aux);
  }

  private boolean isLatestAtStart(Path file, Map<String, String> aux, @Nullable Path base) {
    DumpIdentity dump = DumpIdentity.of(aux);
    List<DumpIdentity> noted = note.read(file);
    if (noted.contains(dump) || note.isInOldNote(dump)) {
      return true;
    }
    if (!noted.isEmpty() && aux.containsKey(NOTED_AUX)) {
      return false;
    }
    return base != null && isNamedBy(auxOf(base), aux);
  }

  /** Whether a base is a copy of the dump, or was written while that dump was the latest. */
  public static boolean isNamedBy(@Nullable Map<String, String> base, Map<String, String> dump) {
    return base != null
        && (dump.equals(base) || DumpIdentity.of(dump).fingerprint().equals(base.get(LATEST_AUX)));
  }

  /** Puts a saved file into place. */
  void replace(Path file, Path temporary, ReplicationHistory history) throws IOException {
    lock.lock();
    try {
      replaceLocked(file, temporary, history);
    } finally {
      lock.unlock();
    }
  }

  private void replaceLocked(Path file, Path temporary, ReplicationHistory history)
      throws IOException {
    DumpIdentity saved = DumpIdentity.of(RdbAux.of(temporary, config));
    Map<String, String> aux = auxOf(file);
    DumpIdentity former = latest;
    if (aux != null && isLatest(file, aux, history)) {
      former = DumpIdentity.of(aux);
    } else if (hasData(file)) {
      setAside(file);
    }
    note.announce(file, saved, former, aux == null ? DumpIdentity.NONE : DumpIdentity.of(aux));
    try {
      WholeFile.replace(file, temporary);
    } finally {
      // The rename counts even if the fsync after it has failed.
      if (!Files.exists(temporary)) {
        hasDump = true;
        latest = saved;
        latestFile = file;
      }
    }
    note.confirm(file, saved);
  }

  private boolean isLatest(Path file, Map<String, String> aux, ReplicationHistory history) {
    return DumpIdentity.of(aux).equals(latest)
        || (!file.equals(latestFile) && isSavedIn(history, aux));
  }

  private void setAside(Path file) throws IOException {
    if (renames == RENAMES_MAX) {
      LOG.warn(
          "Replacing {}, which another process keeps writing. Give each server its own dir", file);
      return;
    }
    Path renamed = Files.move(file, OldLogs.renamedPath(environment, file, SUFFIX));
    renames++;
    LOG.warn(
        "{} is not the dump that this server last saved or loaded, so it was renamed to {}. To"
            + " load it, start with it as {} in an otherwise empty dir",
        file,
        renamed,
        file.getFileName());
  }

  /** The fields to add to each RDB header. */
  Map<String, String> auxFields() {
    // Map.of alone has another order in each run.
    return new TreeMap<>(Map.of(LATEST_AUX, latest.fingerprint(), NOTED_AUX, "1"));
  }

  /** An unreadable file may have data. */
  private boolean hasData(Path file) throws IOException {
    return Files.isRegularFile(file)
        && Files.size(file) > 0
        && (auxOf(file) == null || !RdbAux.hasNoData(file, config));
  }

  private static boolean isSavedIn(ReplicationHistory history, Map<String, String> aux) {
    ReplicationId id = DumpIdentity.of(aux).id();
    return Release.REDIS.equals(aux.get("redis-ver"))
        && "0".equals(aux.get("aof-base"))
        && id != null
        && history.validUpTo(id) >= 0;
  }

  private @Nullable Map<String, String> auxOf(Path file) {
    return RdbAux.ifReadable(file, config);
  }
}
