package dev.millrace.engine.pipeline;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandFlag;

/**
 * Makes writers wait while the disk cannot keep up (L7). All other commands go on.
 *
 * <p>Runs on: executor thread.
 */
public interface BackPressure {
  /** Which commands wait. */
  enum Held {
    NOTHING,

    /** Those that may change the dataset: a crash must not lose more of them. */
    DATA_WRITES,

    /** All that may append to the stream, PUBLISH included: there is no room for more. */
    ALL_WRITES;

    /** Whether a command that may append to the stream is among them. */
    boolean includes(Command command) {
      return this == ALL_WRITES
          || (this == DATA_WRITES
              && !command.has(CommandFlag.PUBSUB)
              && !command.has(CommandFlag.READONLY));
    }
  }

  /** What has to wait now, by {@code System.nanoTime()}. */
  Held held(long nowNanos);

  /** A round has ended, and its part of the stream is published. */
  void published();
}
