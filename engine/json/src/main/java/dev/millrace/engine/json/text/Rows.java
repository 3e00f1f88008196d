package dev.millrace.engine.json.text;

import dev.millrace.engine.memory.Memory;

/**
 * A growing off-heap table of ints, so that the size of a document puts no load on the Java heap.
 *
 * <p>Owned by: one thread.
 */
public final class Rows implements AutoCloseable {
  private final Text cells = new Text();
  private final int rowBytes;
  private int count;

  public Rows(int columns) {
    rowBytes = columns * Integer.BYTES;
  }

  public int count() {
    return count;
  }

  /** Adds a row of unspecified values, and returns its index. */
  public int add() {
    cells.extend(rowBytes);
    return count++;
  }

  /** Resizes the table and sets every cell to -1. */
  public void fill(int rows) {
    truncate(0);
    long bytes = (long) rows * rowBytes;
    Memory.fill(cells.extend(bytes), bytes, (byte) -1);
    count = rows;
  }

  public int get(int row, int column) {
    return Memory.getInt(cell(row, column));
  }

  public void set(int row, int column, int value) {
    Memory.putInt(cell(row, column), value);
  }

  private long cell(int row, int column) {
    return cells.address() + (long) row * rowBytes + (long) column * Integer.BYTES;
  }

  public void truncate(int rows) {
    count = rows;
    cells.truncate(rows * rowBytes);
  }

  /** Removes all rows, and frees the buffer if it has grown large; see {@link Text#clear}. */
  public void clear() {
    count = 0;
    cells.clear();
  }

  @Override
  public void close() {
    cells.close();
  }
}
