package dev.millrace.engine.value.hash;

import dev.millrace.engine.struct.Element;

/** Visits the fields of a hash; must not modify the hash. */
@FunctionalInterface
public interface FieldVisitor {
  /** Both elements are valid only during the call. */
  void visit(Element field, Element value);
}
