package dev.millrace.engine.struct;

/**
 * Gives snapshots and random sampling access to the tables of a live {@link Dict}, or of a dict
 * that is being freed.
 */
abstract class DictSource {
  abstract DictTable current();

  /** The rehash target, or the current table if no rehash is in progress. */
  abstract DictTable next();

  /** First bucket of {@link #current()} that is still in use. */
  abstract long firstOfCurrent();

  /** First bucket of {@link #next()} that is still in use. */
  abstract long firstOfNext();

  abstract void walkEnded();
}
