package dev.millrace.engine.json.path;

import dev.millrace.engine.json.document.Budget;
import dev.millrace.engine.json.document.Document;
import dev.millrace.engine.json.document.Kind;
import dev.millrace.engine.json.text.Numbers;
import dev.millrace.engine.json.text.Strings;
import dev.millrace.engine.json.text.Text;
import dev.millrace.engine.memory.Memory;

/**
 * Compares JSON values, which may be in different documents.
 *
 * <p>Owned by: executor thread.
 */
public final class Comparisons implements AutoCloseable {
  private final Numbers numbers;
  private final Regexes regexes;
  private final Text decoded = new Text();

  public Comparisons(Numbers numbers, Budget budget) {
    this.numbers = numbers;
    this.regexes = new Regexes(budget);
  }

  /**
   * Whether two values are equal. Member order is ignored, but {@code 3} differs from {@code 3.0}.
   */
  public boolean areEqual(Document one, int value, Document other, int otherValue) {
    int length = one.end(value) - value;
    if (one.kind(value) != other.kind(otherValue) || length != other.end(otherValue) - otherValue) {
      return false;
    }
    if (!one.kind(value).isContainer()) {
      return Memory.equal(one.address(value), other.address(otherValue), length);
    }
    // It is enough to find each child of the first value in the second. Both texts have the same
    // length, so the second cannot have extra children.
    boolean isObject = one.kind(value) == Kind.OBJECT;
    int otherChild = other.firstChild(otherValue);
    for (int child = one.firstChild(value); child != Document.NONE; ) {
      int childValue = isObject ? one.memberValue(child) : child;
      int nameBytes = childValue - child;
      if (isObject) {
        otherChild = other.member(otherValue, one.address(child), nameBytes);
      }
      if (otherChild == Document.NONE
          || !areEqual(one, childValue, other, otherChild + nameBytes)) {
        return false;
      }
      child = one.nextChild(childValue);
      otherChild = other.nextChild(otherChild + nameBytes);
    }
    return true;
  }

  /**
   * Evaluates a comparison in a JSONPath filter. Less-than and greater-than can be true only for
   * two numbers, two strings or two booleans.
   */
  boolean holds(Step.Type operator, Document one, int value, Document other, int otherValue) {
    Kind kind = one.kind(value);
    if (kind != other.kind(otherValue)) {
      return false;
    }
    if (kind.isContainer()) {
      return operator == Step.Type.EQUAL && areEqual(one, value, other, otherValue);
    }
    long left = one.address(value);
    long leftEnd = left + one.end(value) - value;
    long right = other.address(otherValue);
    long rightEnd = right + other.end(otherValue) - otherValue;
    int order;
    if (kind == Kind.STRING) {
      decoded.clear();
      Strings.decode(left, leftEnd, decoded);
      int split = decoded.length();
      Strings.decode(right, rightEnd, decoded);
      long text = decoded.address();
      if (operator == Step.Type.MATCHES) {
        return regexes.find(text + split, decoded.length() - split, text, split);
      }
      order = Memory.compare(text, split, text + split, decoded.length() - (long) split);
    } else if (kind == Kind.NUMBER) {
      order = compareNumbers(left, leftEnd, right, rightEnd);
    } else {
      order = Memory.getByte(left) - Memory.getByte(right);
    }
    return switch (operator) {
      case EQUAL -> order == 0;
      case NOT_EQUAL -> order != 0;
      case LESS -> order < 0;
      case LESS_OR_EQUAL -> order <= 0;
      case GREATER -> order > 0;
      case GREATER_OR_EQUAL -> order >= 0;
      default -> false;
    };
  }

  private int compareNumbers(long left, long leftEnd, long right, long rightEnd) {
    if (Numbers.isInteger(left, leftEnd) && Numbers.isInteger(right, rightEnd)) {
      return Numbers.compareIntegers(left, leftEnd - left, right, rightEnd - right);
    }
    // Adding 0.0 makes -0.0 equal to 0.0.
    return Double.compare(numbers.value(left, leftEnd) + 0.0, numbers.value(right, rightEnd) + 0.0);
  }

  /** Clears the string decoding buffer, and frees it if it has grown large. */
  public void clear() {
    decoded.clear();
  }

  @Override
  public void close() {
    decoded.close();
  }
}
