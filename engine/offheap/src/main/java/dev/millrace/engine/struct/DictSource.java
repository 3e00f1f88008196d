package dev.millrace.engine.struct;

/**
 * A view of a dict's tables, used by snapshots and by random sampling. The tables belong to a live
 * {@link Dict}, or to a dict that is being freed.
 */
abstract class DictSource {
  abstract DictTable current();

  /** The rehash target, or the current table if no rehash is in progress. */
  abstract DictTable next();

  /**
   * Returns the index of the first bucket in {@link #current()} that has not been rehashed or freed
   * yet.
   */
  abstract long firstOfCurrent();

  /** Returns the index of the first bucket in {@link #next()} that has not been freed yet. */
  abstract long firstOfNext();

  abstract void walkEnded();
}
