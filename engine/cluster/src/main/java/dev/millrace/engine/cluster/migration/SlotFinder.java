package dev.millrace.engine.cluster.migration;

import dev.millrace.engine.protocol.Request;

/** Finds the slot of a request's keys. */
@FunctionalInterface
public interface SlotFinder {
  /** The request has no keys. */
  int NONE = -1;

  /** The request has keys in several slots. */
  int SEVERAL = -2;

  /** The slot, {@link #NONE} or {@link #SEVERAL}. */
  int slot(Request request);
}
