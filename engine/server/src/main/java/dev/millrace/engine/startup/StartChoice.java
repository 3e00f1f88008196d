package dev.millrace.engine.startup;

import dev.millrace.aof.files.DirectoryInUseException;
import dev.millrace.aof.files.DirectoryLock;
import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.PersistenceSettings;
import dev.millrace.engine.persistence.files.LogDirectories;
import dev.millrace.engine.persistence.files.OldLogs;
import dev.millrace.engine.persistence.files.PreviousLog;
import dev.millrace.engine.persistence.lifecycle.AbandonedMark;
import dev.millrace.engine.recovery.RedisLog;
import dev.millrace.engine.startup.StartRule.Aof;
import dev.millrace.engine.startup.StartRule.Choice;
import dev.millrace.engine.startup.StartRule.Dump;
import dev.millrace.engine.startup.StartRule.Setting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out the {@link StartRule}. It decides before it moves a file, so the start after a crash
 * at any step makes the same choice. The file that is not loaded is kept.
 *
 * <p>Owned by: the thread that starts the server.
 */
final class StartChoice {
  private static final Logger LOG = LoggerFactory.getLogger(StartChoice.class);

  private final Environment environment;
  private final Config config;
  private final PersistenceSettings settings;
  private final Path directory;
  private final PreviousLog previous;

  StartChoice(Environment environment, Config config) {
    this.environment = environment;
    this.config = config;
    this.settings = config.persistence;
    this.directory = settings.logDirectory();
    this.previous = new PreviousLog(environment, directory, settings.appendfilename.value());
  }

  /** Leaves an AOF with data in its place only if it is to be loaded. The caller has the lock. */
  void withAof() throws IOException {
    Path waiting = previous.waiting();
    Path single = waiting == null ? RedisLog.singleFile(config) : null;
    Path location = waiting != null ? waiting : single != null ? single : directory;
    FoundAof found = new FoundAof(config, location, waiting != null);
    if (choose(found) == Choice.AOF || found.kind() == Aof.NONE) {
      previous.restore();
      return;
    }
    Path renamed =
        single == null
            ? previous.renameUnloaded()
            : Files.move(single, OldLogs.renamedPath(environment, single, OldLogs.OLD_SUFFIX));
    FileSegmentStore.syncDirectory(settings.directory());
    LOG.warn(
        "loading {} because it is newer than the existing AOF, which was turned off or had failed."
            + " The AOF was renamed to {}, unchanged",
        settings.rdbFile(),
        renamed);
  }

  /** Checks that a server with {@code appendonly no} may ignore the AOF, and marks that AOF. */
  void withoutAof(LogDirectories directories) throws IOException {
    if (!Files.isDirectory(directory) || AbandonedMark.isIn(directory)) {
      return;
    }
    try {
      directories.lock(directory, DirectoryLock.SHUTDOWN_WAIT);
    } catch (DirectoryInUseException e) {
      // It is the AOF of another server, which shares the dir.
      return;
    }
    try {
      if (previous.waiting() != null) {
        return;
      }
      FoundAof found = new FoundAof(config, directory, false);
      if (choose(found) == Choice.DUMP && found.kind() == Aof.IN_USE) {
        AbandonedMark.trySet(directory);
      }
    } finally {
      directories.unlock(directory);
    }
  }

  private Choice choose(FoundAof found) throws IOException {
    Choice choice = StartRule.choose(setting(), found.kind(), found.dump(), found::order);
    if (choice != Choice.REFUSE) {
      return choice;
    }
    if (!StartTerms.hasMaster(config)) {
      throw new IOException(refusal(found));
    }
    // The master supplies whatever is missing, and the other file is kept.
    return settings.appendonly.value() ? Choice.AOF : Choice.DUMP;
  }

  private Setting setting() {
    if (settings.appendonly.value()) {
      return settings.appendonly.isExplicit() ? Setting.APPENDONLY_YES : Setting.UNSET;
    }
    return settings.save.value().isEmpty() ? Setting.NO_PERSISTENCE : Setting.APPENDONLY_NO;
  }

  private String refusal(FoundAof found) throws IOException {
    Path aof = found.location();
    Path dump = settings.rdbFile();
    if (!settings.appendonly.value()) {
      return "appendonly no would ignore writes that are only in the AOF "
          + aof
          + (found.dump() == Dump.NONE ? ", because there is no data in " : " and not in ")
          + dump
          + ". To keep them, start with appendonly yes. To start without them, move "
          + aof
          + " away";
    }
    return "cannot tell whether to load "
        + dump
        + " or the AOF "
        + aof
        + ": appendonly is not set, and "
        + (found.kind() == Aof.STOCK
            ? "redis-server may have run without that AOF"
            : "the dump was not there when a server last used that AOF")
        + ". Move away the one that is not to be loaded";
  }
}
