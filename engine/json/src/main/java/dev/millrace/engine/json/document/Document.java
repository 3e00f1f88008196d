package dev.millrace.engine.json.document;

import dev.millrace.engine.json.text.Numbers;
import dev.millrace.engine.json.text.Strings;
import dev.millrace.engine.json.text.Text;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.Memory;
import java.util.Arrays;

/**
 * Reads canonical JSON text, stored either contiguously or in chunks ({@link Piece}). A value is
 * identified by the position of its first byte; the root is at 0. A <i>child</i> is an array
 * element, or an object member including its name.
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
public final class Document {
  /** The position returned when there is no such value. */
  public static final int NONE = -1;

  private static final int STEPS_PER_SEARCH = 8;
  private static final int FAR_BYTES = 16 * PieceWriter.BYTES_MAX;

  private final Budget budget;
  private int length;

  /** The address of a large document's {@link Pieces} directory; 0 if the text is contiguous. */
  private long directory;

  // The chunk of the document that is being read. The field row points to its entry in the Pieces
  // directory. The chunk covers the positions [start, end). Position p is at the address origin +
  // p.
  private long row;
  private int start;
  private int end;
  private long origin;

  private int commasPassed;
  private final ChildIndex children = new ChildIndex(this);

  // The start position of each piece, for fast seeking. This index is built only after linear seeks
  // have cost more than building it would.
  private int[] starts = {};
  private boolean hasStarts;
  private long rowsPassed;

  public Document(Budget budget) {
    this.budget = budget;
  }

  /** Opens a stored document. The view is valid until the document changes. */
  public void open(long entry) {
    if (!Entry.isExternal(entry)) {
      open(Entry.inlineAddress(entry), Entry.inlineBytes(entry));
      return;
    }
    clear();
    directory = Pieces.of(entry);
    length = Pieces.textLength(directory);
    selectPiece(Pieces.row(directory, 0), 0);
  }

  /** Opens canonical text in memory. */
  public void open(long address, int bytes) {
    clear();
    directory = 0;
    length = bytes;
    start = 0;
    end = bytes;
    origin = address;
  }

  /** Discards the indexes built by repeated searches. */
  public void clear() {
    children.clear();
    hasStarts = false;
    rowsPassed = 0;
  }

  /** Frees the memory that {@link #member}, {@link #element} and {@link #size} may have taken. */
  public void close() {
    children.close();
  }

  private void selectPiece(long piece, int position) {
    row = piece;
    start = position;
    end = position + Piece.length(piece);
    origin = Piece.address(piece) - position;
  }

  public int length() {
    return length;
  }

  /**
   * Returns the memory address of a text position. The whole token there is contiguous in memory.
   */
  public long address(int position) {
    if (position < start || position >= end) {
      seek(position);
    }
    return origin + position;
  }

  private void seek(int position) {
    assert directory != 0 && position >= 0 && position < length;
    boolean isFar = Math.abs(position - start) > FAR_BYTES;
    if (isFar && rowsPassed > 4L * Pieces.count(directory)) {
      jump(position);
    } else if (position < start / 2) {
      selectPiece(Pieces.row(directory, 0), 0);
    }
    long from = row;
    while (position >= end) {
      selectPiece(row + Piece.ROW_BYTES, end);
    }
    while (position < start) {
      selectPiece(row - Piece.ROW_BYTES, start - Piece.length(row - Piece.ROW_BYTES));
    }
    long rows = Math.abs(row - from) / Piece.ROW_BYTES;
    rowsPassed += isFar ? rows : 0;
    budget.spend(rows);
  }

  private void jump(int position) {
    int count = Pieces.count(directory);
    if (!hasStarts) {
      starts = starts.length < count ? new int[count + count / 8] : starts;
      for (int i = 1; i < count; i++) {
        starts[i] = starts[i - 1] + Piece.length(Pieces.row(directory, i - 1));
      }
      hasStarts = true;
    }
    int found = Arrays.binarySearch(starts, 0, count, position);
    int index = found >= 0 ? found : ~found - 1;
    selectPiece(Pieces.row(directory, index), starts[index]);
  }

  public byte at(int position) {
    return Memory.getByte(address(position));
  }

  public Kind kind(int value) {
    return Kind.of(at(value));
  }

  /** The position after a value. */
  public int end(int value) {
    if (value == 0) {
      return length;
    }
    long first = address(value);
    long after;
    switch (Memory.getByte(first)) {
      case '{', '[' -> {
        return search(value + 1, Integer.MAX_VALUE, 0, 0) + 1;
      }
      case '"' -> after = Strings.end(first, origin + end);
      case 't', 'n' -> after = first + "true".length();
      case 'f' -> after = first + "false".length();
      default -> after = Numbers.end(first, origin + end);
    }
    budget.spend(after - first);
    return (int) (after - origin);
  }

  /** The first child of a value; {@link #NONE} if it is empty or not a container. */
  public int firstChild(int value) {
    return kind(value).isContainer() && !isCloser(value + 1) ? value + 1 : NONE;
  }

  /** Returns the position of the next sibling after the given value, or {@link #NONE}. */
  public int nextChild(int value) {
    int after = end(value);
    return at(after) == ',' ? after + 1 : NONE;
  }

  /** The value of the member whose name is at this position. */
  public int memberValue(int name) {
    return end(name) + 1;
  }

  /** How many children a container has. */
  public int size(int container) {
    if (isCloser(container + 1)) {
      return 0;
    }
    int size = children.size(container);
    if (size == NONE) {
      long before = budget.left();
      search(container + 1, Integer.MAX_VALUE, 0, 0);
      size = commasPassed + 1;
      children.searched(container, before - budget.left());
    }
    return size;
  }

  /**
   * Estimates how many bytes must be scanned to list the children of an array or object. A large
   * child counts as only {@link PieceWriter#BYTES_MAX} bytes, because the scan skips most of its
   * text.
   */
  long stepsToList(int container) {
    int closer = search(container + 1, Integer.MAX_VALUE, 0, 0);
    return Math.min(closer - (long) container, (commasPassed + 1L) * PieceWriter.BYTES_MAX);
  }

  /** The element that is {@code count} places after this one, or {@link #NONE}. */
  public int skipElements(int element, int count) {
    int found = count == 0 ? element : search(element, count, 0, 0);
    return isCloser(found) ? NONE : found;
  }

  /** The array element at a zero-based index, or {@link #NONE}. */
  public int element(int array, int index) {
    if (children.size(array) != NONE) {
      return children.element(array, index);
    }
    long before = budget.left();
    int found = skipElements(array + 1, index);
    children.searched(array, before - budget.left());
    return found;
  }

  /**
   * The position of a member's name, or {@link #NONE}.
   *
   * @param name the address of the canonical name and its colon
   */
  public int member(int object, long name, int nameBytes) {
    if (children.size(object) != NONE) {
      return children.member(object, name, nameBytes);
    }
    long before = budget.left();
    int found = search(object + 1, Integer.MAX_VALUE, name, nameBytes);
    children.searched(object, before - budget.left());
    return isCloser(found) ? NONE : found;
  }

  private boolean isCloser(int position) {
    byte octet = at(position);
    return octet == ']' || octet == '}';
  }

  /**
   * Scans a container's children, starting at {@code position}. Stops after {@code commas} commas,
   * at a member with the given name, or at the closing bracket.
   */
  private int search(int position, int commas, long name, int nameBytes) {
    long nameHash = directory == 0 || nameBytes == 0 ? 0 : Memory.hash(name, nameBytes);
    int depth = 0;
    int passed = 0;
    while (true) {
      long at = address(position);
      if (directory != 0
          && position == start
          && !mayStopInPiece(depth, commas - passed, nameBytes, nameHash)) {
        passed += depth + Piece.low(row) == 0 ? Piece.commas(row) : 0;
        depth += Piece.change(row);
        position = end;
        continue;
      }
      long limit = origin + end;
      boolean found = false;
      while (at < limit && !found) {
        byte octet = Memory.getByte(at);
        if (octet == '"') {
          long after = Strings.end(at, limit);
          found =
              depth == 0
                  && after - at == nameBytes - 1
                  && after < limit
                  && Memory.equal(at, name, nameBytes);
          at = found ? at : after;
        } else if (octet == ',') {
          found = depth == 0 && ++passed == commas;
          at++;
        } else {
          // Setting bit 0x20 maps square brackets to braces, so one comparison covers both.
          int bracket = octet | 0x20;
          depth += bracket == '{' ? 1 : bracket == '}' ? -1 : 0;
          found = depth < 0;
          at += found ? 0 : 1;
        }
      }
      budget.spend(at - origin - position + STEPS_PER_SEARCH);
      position = (int) (at - origin);
      if (found) {
        commasPassed = passed;
        return position;
      }
    }
  }

  private boolean mayStopInPiece(int depth, int commasLeft, int nameBytes, long nameHash) {
    int low = depth + Piece.low(row);
    return low < 0
        || (low == 0
            && (Piece.commas(row) >= commasLeft
                || (nameBytes > 0 && Piece.mayHaveName(row, nameHash))));
  }

  /** Appends the text {@code [from, to)}. */
  public void copy(int from, int to, Text out) {
    budget.spend(to - (long) from);
    for (int position = from; position < to; position = end) {
      long address = address(position);
      out.append(address, Math.min(to, end) - (long) position);
    }
  }

  /** Appends a value. */
  public void copy(int value, Text out) {
    copy(value, end(value), out);
  }
}
