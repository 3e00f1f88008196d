package dev.millrace.engine.struct;

/** The tables that a walk or sample reads: those of a live dict or a detached one. */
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
