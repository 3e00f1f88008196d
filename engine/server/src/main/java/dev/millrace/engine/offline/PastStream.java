package dev.millrace.engine.offline;

import dev.millrace.aof.read.ReplayTarget;
import dev.millrace.engine.recovery.ReplayTimes;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A base snapshot and the replication stream that follows it. The stream is split into parts at
 * command boundaries.
 */
public interface PastStream extends ReplayTimes {
  /** The base snapshot's RDB file, or null if the stream starts from an empty dataset. */
  @Nullable Path baseFile() throws IOException;

  /** The number of parts that the stream is split into. */
  int parts();

  /** Passes one part of the stream to {@code target}. Does nothing if the part is empty. */
  void read(int part, ReplayTarget target) throws IOException;
}
