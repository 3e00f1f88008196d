package dev.millrace.engine.struct;

/** Receives the entries of a {@link Dict} one by one. */
@FunctionalInterface
public interface EntryVisitor {
  /** Receives the address of one entry. */
  void visit(long entry);
}
