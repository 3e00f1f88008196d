package dev.millrace.engine.persistence.lifecycle;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.backlog.Environment;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/**
 * Waits for the transfers that still read an AOF, which must end before it is replaced (law L3).
 */
public final class LogReaders {
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final int POLLS_MAX = 200;

  private LogReaders() {}

  /**
   * Blocks for up to two seconds. A transfer stops at its next chunk once it is disconnected.
   *
   * @param disconnect runs repeatedly, because a replica may reconnect meanwhile
   */
  public static void awaitNone(Environment environment, SegmentedLog log, Runnable disconnect)
      throws IOException {
    for (int polls = 0; log.isPinned(); polls++) {
      if (polls == POLLS_MAX) {
        throw new IOException("the previous AOF is still being read");
      }
      disconnect.run();
      environment.parkNanos(POLL_NANOS);
    }
  }
}
