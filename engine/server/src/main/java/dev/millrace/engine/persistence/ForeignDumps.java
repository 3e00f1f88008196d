package dev.millrace.engine.persistence;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.files.WholeFile;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.Release;
import dev.millrace.engine.recovery.RdbAux;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a save from overwriting an RDB file that this server neither wrote nor loaded. A file is
 * recognized by its aux fields, which survive a copy of the directory. After a restart, the
 * server's own file is one that has a replication ID of its history, or whose fingerprint is in the
 * base or in {@code appendonlydir.dump}.
 *
 * <p>Owned by: the executor thread during the start, and then the snapshot thread.
 */
public final class ForeignDumps {
  private static final Logger LOG = LoggerFactory.getLogger(ForeignDumps.class);

  /** The aux field by which a base hands {@link #known} to the next start. */
  private static final String KNOWN_AUX = "millrace-dump";

  private static final String SUFFIX = ".not-loaded-";

  /** Two servers that save to the same file would otherwise fill the disk (law L7). */
  private static final int RENAMES_MAX = 3;

  private final Environment environment;
  private final Config config;
  private int renames;

  /** The fingerprint of the file that was last loaded or saved. The executor reads it too. */
  private volatile @Nullable String known;

  ForeignDumps(Environment environment, Config config) {
    this.environment = environment;
    this.config = config;
  }

  /** Records that the file was loaded or saved. */
  public void own(Path file) {
    known = fingerprint(auxOf(file));
  }

  /** Warns of a foreign RDB file when the start loads an AOF with the given base. */
  public void warnIfForeign(@Nullable Path base, ReplicationHistory history) throws IOException {
    Path file = config.persistence.rdbFile();
    Map<String, String> ofBase = base == null || !Files.exists(file) ? null : auxOf(base);
    known = ofBase == null ? null : ofBase.get(KNOWN_AUX);
    boolean isCopiedToBase = ofBase != null && ofBase.equals(auxOf(file));
    if (isCopiedToBase || isNoted(file) || !isForeign(file, history)) {
      own(file);
      return;
    }
    LOG.warn(
        "{} was not loaded: the dataset comes from the AOF. To load that file instead, stop the"
            + " server with SHUTDOWN NOSAVE, move {} away and start again. A save first renames"
            + " the file to {}{}<number>",
        file,
        config.persistence.logDirectory(),
        file.getFileName(),
        SUFFIX);
  }

  /** Puts a saved file into place. */
  void replace(Path file, Path temporary, ReplicationHistory history) throws IOException {
    renameIfForeign(file, history);
    WholeFile.replace(file, temporary);
    own(file);
    try {
      noteIfWithoutHistory(file);
    } catch (IOException e) {
      LOG.warn("The next start may take {} for another server's: {}", file, FileErrors.of(e));
    }
  }

  /**
   * A restart forgets an ID at offset 0, and a diverged dataset is saved without one. The note is
   * not fsynced, because losing it only causes one needless copy.
   */
  private void noteIfWithoutHistory(Path file) throws IOException {
    Map<String, String> aux = RdbAux.of(file, config);
    if (config.persistence.appendonly.value()
        && aux.getOrDefault("repl-offset", "0").equals("0")
        && !RdbAux.hasNoData(file, config)) {
      Files.writeString(note(), fingerprint(aux) + "\n");
    }
  }

  private boolean isNoted(Path file) {
    try {
      return Files.exists(note())
          && Files.readString(note()).strip().equals(fingerprint(auxOf(file)));
    } catch (IOException unreadable) {
      return false;
    }
  }

  private Path note() {
    Path log = config.persistence.logDirectory();
    return log.resolveSibling(log.getFileName() + ".dump");
  }

  private void renameIfForeign(Path file, ReplicationHistory history) throws IOException {
    if (!isForeign(file, history)) {
      return;
    }
    if (renames == RENAMES_MAX) {
      LOG.warn(
          "Replacing {}, which another process keeps writing. Give each server its own dir", file);
      return;
    }
    Path renamed = Files.move(file, OldLogs.renamedPath(environment, file, SUFFIX));
    renames++;
    LOG.warn(
        "This server neither wrote nor loaded {}, so it was renamed to {}. To load it, start"
            + " with it as {} in an otherwise empty dir",
        file,
        renamed,
        file.getFileName());
  }

  /** The fields to add to each RDB header. */
  Map<String, String> auxFields() {
    String fingerprint = known;
    return fingerprint == null ? Map.of() : Map.of(KNOWN_AUX, fingerprint);
  }

  private boolean isForeign(Path file, ReplicationHistory history) throws IOException {
    if (!Files.isRegularFile(file) || Files.size(file) == 0) {
      return false;
    }
    Map<String, String> aux = auxOf(file);
    return aux == null
        || !(Objects.equals(fingerprint(aux), known)
            || isSavedIn(history, aux)
            || RdbAux.hasNoData(file, config));
  }

  private static boolean isSavedIn(ReplicationHistory history, Map<String, String> aux) {
    if (!Release.REDIS.equals(aux.get("redis-ver")) || !"0".equals(aux.get("aof-base"))) {
      return false;
    }
    ReplicationId id = ReplicationId.tryParse(aux.getOrDefault("repl-id", ""));
    return id != null && history.validUpTo(id) >= 0;
  }

  private @Nullable Map<String, String> auxOf(Path file) {
    try {
      return Files.exists(file) ? RdbAux.of(file, config) : null;
    } catch (IOException unreadable) {
      return null;
    }
  }

  private static @Nullable String fingerprint(@Nullable Map<String, String> aux) {
    return aux == null
        ? null
        : UUID.nameUUIDFromBytes(new TreeMap<>(aux).toString().getBytes(StandardCharsets.UTF_8))
            .toString();
  }
}
