package dev.millrace.engine.timeseries;

import dev.millrace.engine.memory.Longs;
import dev.millrace.engine.struct.Tree;
import dev.millrace.engine.struct.TreeCursor;
import dev.millrace.engine.timeseries.store.Accumulator;
import dev.millrace.engine.timeseries.store.Aggregator;
import dev.millrace.engine.timeseries.store.Direction;
import dev.millrace.engine.timeseries.store.SeriesType;

/**
 * Collects the rows of several series off the heap, and reduces the values that have the same time.
 *
 * <p>Owned by: executor thread.
 */
final class Reduction implements Rows {
  /** For each time, the position in {@link #lists} of its first link. */
  private final Tree times;

  /**
   * Linked lists of values. Each value is followed by its link: the position of the next link, or
   * 0.
   */
  private final Longs lists = new Longs();

  private final TreeCursor cursor = new TreeCursor();
  private final Accumulator reduced = new Accumulator();
  private final double[] result = new double[1];

  Reduction(SeriesType type) {
    times = type.newTree((_, _) -> 0);
    type.onClose(lists::close);
  }

  @Override
  public void row(long time, double[] values, int width) {
    long first = times.find(time, _ -> 0);
    lists.add(Double.doubleToRawLongBits(values[0]));
    lists.add(first == 0 ? 0 : lists.get(first));
    if (first == 0) {
      times.insert(time, lists.size() - 1);
    } else {
      lists.set(first, lists.size() - 1);
    }
  }

  /** Produces the reduced rows in the query's order, forgets all, and returns their number. */
  long drain(Aggregator reducer, RangeQuery query, Rows out) {
    long rows = Math.min(times.size(), query.count);
    for (long row = 0; row < rows; row++) {
      times.select(query.direction == Direction.FORWARD ? row : times.size() - 1 - row, cursor);
      reduced.begin(reducer);
      for (long link = cursor.item(); link != 0; link = lists.get(link)) {
        reduced.offer(0, Double.longBitsToDouble(lists.get(link - 1)));
      }
      result[0] = reduced.hasSamples() || reducer.isCount() ? reduced.result() : Double.NaN;
      out.row(cursor.prefix(), result, 1);
    }
    clear();
    return rows;
  }

  void clear() {
    times.close();
    lists.clear();
  }
}
