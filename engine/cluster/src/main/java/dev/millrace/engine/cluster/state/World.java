package dev.millrace.engine.cluster.state;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A node's access to the clock, randomness, network and disk. No method blocks, and callbacks run
 * on the node's own thread.
 */
public interface World {
  /** Unix time in milliseconds, read at startup and then advanced by a monotonic clock. */
  long now();

  /** A random number from 0 (inclusive) to {@code bound} (exclusive). */
  int random(int bound);

  /** Starts connecting to a node's bus port. Packets are queued until the connection is up. */
  Connection connect(String ip, int busPort, Link link);

  /**
   * Writes nodes.conf.
   *
   * @param then called with null once it is on disk, or with the error
   */
  void save(String content, Consumer<@Nullable String> then);
}
