package dev.millrace.engine.timeseries;

import dev.millrace.engine.memory.Longs;
import dev.millrace.engine.struct.Tree;
import dev.millrace.engine.struct.TreeCursor;
import dev.millrace.engine.timeseries.store.Accumulator;
import dev.millrace.engine.timeseries.store.Aggregator;
import dev.millrace.engine.timeseries.store.Direction;
import dev.millrace.engine.timeseries.store.SeriesType;

/**
 * Reduces the values of several series that have the same time. It keeps one state per time, off
 * the heap.
 *
 * <p>Owned by: executor thread.
 */
final class Reduction implements Rows {
  /** For each time, the end of its state in {@link #states}. */
  private final Tree times;

  private final Longs states = new Longs();

  private final QueryLimits limits;
  private final TreeCursor cursor = new TreeCursor();
  private final Accumulator reduced = new Accumulator();
  private final double[] result = new double[1];

  Reduction(SeriesType type, QueryLimits limits) {
    this.limits = limits;
    times = type.newTree((_, _) -> 0);
    type.onClose(states::close);
  }

  void begin(Aggregator reducer) {
    reduced.begin(reducer);
  }

  @Override
  public void row(long time, double[] values, int width) {
    long end = times.find(time, _ -> 0);
    if (end == 0) {
      limits.produced(1);
      reduced.nextBucket();
      for (int i = 0; i < Accumulator.REDUCER_LONGS; i++) {
        states.add(0);
      }
      end = states.size();
      times.insert(time, end);
    } else {
      reduced.resumeReducer(states, end);
    }
    reduced.offer(0, values[0]);
    reduced.storeReducer(states, end);
  }

  /** Produces the reduced rows in the query's order, forgets all, and returns their number. */
  long drain(RangeQuery query, Rows out) {
    long rows = Math.min(times.size(), query.count);
    for (long row = 0; row < rows; row++) {
      times.select(query.direction == Direction.FORWARD ? row : times.size() - 1 - row, cursor);
      reduced.resumeReducer(states, cursor.item());
      result[0] =
          reduced.hasSamples() || reduced.aggregator().isCount()
              ? reduced.queryResult()
              : Double.NaN;
      out.row(cursor.prefix(), result, 1);
    }
    clear();
    return rows;
  }

  void clear() {
    times.close();
    states.clear();
  }
}
