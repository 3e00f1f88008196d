package dev.millrace.engine.value.sortedset;

import dev.millrace.engine.struct.Element;

/** Callback for each member of a sorted set. */
@FunctionalInterface
public interface ScoredMemberVisitor {
  /** The member is valid only during the call. */
  void visit(Element member, double score);
}
