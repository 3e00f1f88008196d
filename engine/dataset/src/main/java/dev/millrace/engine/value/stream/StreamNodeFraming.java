package dev.millrace.engine.value.stream;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.struct.Listpack;
import dev.millrace.engine.struct.ListpackValidation;
import dev.millrace.engine.value.ValueSource;

/**
 * Checks that bytes are a listpack in the layout of {@link StreamNodes}, with integers where they
 * belong and correct counts, so that commands can traverse it in both directions. Every start does
 * this for every node, so one pass checks both the listpack and the layout.
 *
 * <p>Owned by: one thread.
 */
final class StreamNodeFraming implements ValueSource.Framing {
  private static final int FLAGS_BYTES = 2;

  private final Element element = new Element();
  private long lp;
  private int at;
  private int end;
  private boolean failed;

  @Override
  public boolean isIntact(long listpack, long bytes) {
    if (bytes == Listpack.EMPTY_BYTES || !ListpackValidation.hasBounds(listpack, bytes)) {
      return false;
    }
    lp = listpack;
    at = Listpack.first(lp);
    end = Listpack.end(lp);
    failed = false;
    long live = integer();
    long deleted = integer();
    long fields = integer();
    skip(fields);
    require(integer() == 0 && at != end);
    long elements = fields + 4;
    while (at != end && !failed) {
      int start = at;
      long flags = integer();
      // Marking an entry as deleted must not move the others.
      require(at - start == FLAGS_BYTES);
      deleted -= flags & StreamNodes.DELETED;
      live -= ~flags & StreamNodes.DELETED;
      long _ = integer();
      long _ = integer();
      long parts = StreamNodes.ENTRY_HEAD + skipContent(flags, fields);
      require(integer() == parts);
      elements += parts + 1;
    }
    return !failed && live == 0 && deleted == 0 && ListpackValidation.hasCount(lp, elements);
  }

  /** Returns the number of elements skipped. */
  private long skipContent(long flags, long masterFields) {
    if ((flags & StreamNodes.SAME_FIELDS) != 0) {
      skip(masterFields);
      return masterFields;
    }
    long fields = integer();
    require(fields == (int) fields);
    skip(2 * fields);
    return 1 + 2 * fields;
  }

  private long integer() {
    // Nearly all have 7 bits, followed by a back length of 1.
    int pair = at == end ? 0 : Memory.getShort(lp + at);
    if (pair >> 7 == 2) {
      at += Short.BYTES;
      return pair & 0x7F;
    }
    return largeInteger();
  }

  private long largeInteger() {
    int start = at;
    if (!step()) {
      return 0;
    }
    Listpack.read(lp, start, element);
    require(element.isInteger());
    return failed ? 0 : element.integer();
  }

  private void skip(long elements) {
    long left = elements;
    while (left > 0 && step()) {
      left--;
    }
    require(left == 0);
  }

  private boolean step() {
    int bytes = ListpackValidation.validElementBytes(lp, at, end);
    require(bytes != 0);
    at += bytes;
    return bytes != 0;
  }

  private void require(boolean condition) {
    if (!condition) {
      failed = true;
    }
  }
}
