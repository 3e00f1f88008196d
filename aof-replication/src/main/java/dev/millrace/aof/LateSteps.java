package dev.millrace.aof;

import java.io.IOException;
import java.util.ArrayDeque;

/**
 * What a start has to bring to the disk before the log goes on there. A full disk keeps no server
 * from serving what it has: what finds no room is left, in its order, to the journal, which does it
 * before it writes.
 *
 * <p>Owned by: the thread that starts the server, then the journal thread.
 */
final class LateSteps {
  /** A step that can be repeated when it finds no room. */
  @FunctionalInterface
  interface Step {
    void run() throws IOException;
  }

  private final ArrayDeque<Step> left = new ArrayDeque<>();

  /** Does a step now if there is room for it and for those before it. */
  void add(Step step) throws IOException {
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
      left.getFirst().run();
      left.removeFirst();
    }
  }
}
