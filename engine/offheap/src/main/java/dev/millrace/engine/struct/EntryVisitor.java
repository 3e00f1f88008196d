package dev.millrace.engine.struct;

/** Receives the entries of a {@link Dict} one by one. */
@FunctionalInterface
public interface EntryVisitor {
  /** Receives the address of one entry. */
  void visit(long entry);

  /**
   * Prefetches what {@link #visit} will read beyond the entry's first cache line. A snapshot calls
   * this shortly before the visit. The result only keeps the reads from being optimized away.
   */
  default int touch(long entry) {
    return 0;
  }
}
