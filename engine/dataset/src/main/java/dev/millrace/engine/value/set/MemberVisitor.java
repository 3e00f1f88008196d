package dev.millrace.engine.value.set;

import dev.millrace.engine.struct.Element;

/** Callback for each member of a collection. It must not modify the collection. */
@FunctionalInterface
public interface MemberVisitor {
  /** The element is valid only during the call. */
  void visit(Element member);
}
