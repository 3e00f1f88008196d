package dev.millrace.engine.startup;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.engine.recovery.WriteTimesFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The time of an AOF's last write, according to the file system. The server records the time of a
 * burst of writes when the burst ends, so a crash leaves the last one undated.
 */
record LastWriteTime(long millis) {
  private static final Logger LOG = LoggerFactory.getLogger(LastWriteTime.class);

  /** Reads the time. Call before recovery, which writes the last segment again. */
  static LastWriteTime in(Path logDirectory) throws IOException {
    long newest = 0;
    try (Stream<Path> files =
        Files.isDirectory(logDirectory) ? Files.list(logDirectory) : Stream.empty()) {
      for (Path file : files.toList()) {
        if (SegmentName.parse(String.valueOf(file.getFileName())).isPresent()
            && Files.isRegularFile(file)) {
          newest = Math.max(newest, Files.getLastModifiedTime(file).toMillis());
        }
      }
    }
    return new LastWriteTime(newest);
  }

  /** Dates the last burst of an AOF that was recovered from a crash. */
  void recordIn(SegmentedLog log) {
    if (log.recovery().fresh() || log.recovery().cleanStop()) {
      return;
    }
    try {
      new WriteTimesFile(log.directory()).endBurst(log.recovery().end(), millis);
    } catch (IOException e) {
      LOG.warn("Cannot record the time of the last writes before the crash: {}", FileErrors.of(e));
    }
  }
}
