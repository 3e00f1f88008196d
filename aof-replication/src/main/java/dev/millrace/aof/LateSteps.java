package dev.millrace.aof;

import dev.millrace.aof.files.DiskFullException;
import dev.millrace.aof.files.DiskStep;
import java.io.IOException;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * What a start has to bring to the disk before the log goes on there. A full disk keeps no server
 * from serving what it has: what finds no room is left, in its order, to the journal, which does it
 * before it writes.
 *
 * <p>Owned by: the thread that starts the server, then the journal thread.
 */
final class LateSteps {

  private final Queue<DiskStep> left = new ConcurrentLinkedQueue<>();

  /** Does a step now if there is room for it and for those before it. */
  void add(DiskStep step) throws IOException {
    left.add(step);
    try {
      finish();
    } catch (DiskFullException e) {
      SegmentedLog.LOGGER.warn(
          "AOF file operation postponed until disk space is freed: {}", e.getMessage());
    }
  }

  /**
   * Does what is left.
   *
   * @throws DiskFullException when there is no room yet
   */
  void finish() throws IOException {
    while (!left.isEmpty()) {
      left.element().run();
      left.remove();
    }
  }

  /** Whether no step is left. Any thread. */
  boolean isFinished() {
    return left.isEmpty();
  }
}
