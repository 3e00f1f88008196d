package dev.millrace.engine.persistence.lifecycle;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.integrity.AnnotatedLogException;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.persistence.files.LogDirectories;
import dev.millrace.engine.persistence.files.PreviousLog;
import dev.millrace.engine.persistence.stream.AofSettings;
import dev.millrace.engine.recovery.RedisLog;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/**
 * The standalone AOF that BGREWRITEAOF writes with {@code appendonly no}. It is never appended to,
 * and its directory is locked while it is written.
 *
 * <p>Owned by: snapshot thread.
 */
public final class StandaloneAof implements SingleBaseLog.Opener {
  private final Environment environment;
  private final Config config;
  private final LogDirectories directories;
  private final Path directory;
  private boolean lockAcquired;

  /** Uses the currently configured AOF directory. */
  public StandaloneAof(Environment environment, Config config, LogDirectories directories) {
    this.environment = environment;
    this.config = config;
    this.directories = directories;
    this.directory = config.persistence.logDirectory();
  }

  @Override
  public SegmentedLog open() throws IOException {
    lockAcquired = directories.lock(directory, Duration.ZERO);
    boolean opened = false;
    try {
      SegmentedLog log = openLocked();
      AbandonedMark.trySet(directory);
      opened = true;
      return log;
    } finally {
      if (!opened) {
        closed();
      }
    }
  }

  private SegmentedLog openLocked() throws IOException {
    String name = config.persistence.appendfilename.value();
    if (RedisLog.isIn(directory, name)) {
      new PreviousLog(environment, directory, name).renameStock();
    }
    try {
      return AofSettings.open(environment, config, directory);
    } catch (AnnotatedLogException e) {
      new PreviousLog(environment, directory, name).renameStock();
      return AofSettings.open(environment, config, directory);
    }
  }

  @Override
  public void closed() throws IOException {
    if (lockAcquired) {
      lockAcquired = false;
      directories.unlock(directory);
    }
  }
}
