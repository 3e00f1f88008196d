package dev.millrace.engine.json.document;

import dev.millrace.engine.command.CommandError;

/**
 * Limits the work that one JSON command may do (law L6). Work is counted in steps; one step is
 * about the cost of scanning one byte.
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
public final class Budget {
  private static final long STEPS = 256L << 20;
  private static final long STEPS_PER_DOCUMENT_BYTE = 128;
  private static final long UNLIMITED = Long.MAX_VALUE / 2;
  private static final CommandError SPENT =
      new CommandError(
          "ERR the JSON path is too expensive for this document; use a more specific one");

  private long left = UNLIMITED;

  /** Resets the work limit at the start of a client command. */
  public void begin() {
    left = STEPS;
  }

  /**
   * Removes the work limit, because a command from a master or an AOF must be applied at any cost.
   */
  public void removeLimit() {
    left = UNLIMITED;
  }

  /** Whether the current command has a work limit. */
  public boolean isLimited() {
    return left < UNLIMITED / 2;
  }

  /** Raises the work limit in proportion to a document's size. */
  public void allowFor(long documentBytes) {
    left += documentBytes * STEPS_PER_DOCUMENT_BYTE;
  }

  long left() {
    return left;
  }

  /** Counts work, and refuses the command once it has done too much. */
  public void spend(long steps) {
    left -= steps;
    if (left < 0) {
      throw SPENT;
    }
  }
}
