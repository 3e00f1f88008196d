package dev.millrace.engine.struct;

import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;

/**
 * A reusable holder for a collection element: either a string's address or an integer. The address
 * becomes invalid when the collection is modified.
 *
 * <p>Owned by: executor thread.
 */
public final class Element {
  private boolean isInteger;
  private long integer;
  private long address;
  private int length;

  /** Sets the element to a string. */
  public void string(long address, int length) {
    this.isInteger = false;
    this.address = address;
    this.length = length;
  }

  /** Sets the element to an integer. */
  public void number(long value) {
    this.isInteger = true;
    this.integer = value;
    this.address = 0;
    this.length = -1;
  }

  /** Whether the element is integer-encoded. Its text is then the decimal form. */
  public boolean isInteger() {
    return isInteger;
  }

  /** The integer value; {@link #isInteger} must be true. */
  public long integer() {
    assert isInteger : "not a number";
    return integer;
  }

  /** The address of the string, or 0 for an integer. */
  public long address() {
    return address;
  }

  /** The length in bytes of the string, or of the integer's decimal form. */
  public int length() {
    if (length < 0) {
      length = Decimal.length(integer);
    }
    return length;
  }

  /** Whether the element's text is exactly these bytes. */
  public boolean equalTo(long otherAddress, long otherLength) {
    if (!isInteger) {
      return length == otherLength && Memory.equal(address, otherAddress, otherLength);
    }
    return Decimal.isLong(otherAddress, otherLength)
        && Decimal.parse(otherAddress, otherLength) == integer;
  }

  /**
   * Writes the element's text.
   *
   * @return the number of bytes written, {@link #length}
   */
  public int copyTo(long to) {
    if (isInteger) {
      return Decimal.format(integer, to);
    }
    Memory.copy(address, to, length);
    return length;
  }

  /** The text as an array, for cold paths. */
  public byte[] bytes() {
    return isInteger ? Decimal.bytes(integer) : Memory.bytes(address, length);
  }
}
