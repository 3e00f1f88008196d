package dev.millrace.engine.bloom;

import dev.millrace.engine.struct.BlockWalks;
import dev.millrace.engine.value.ModuleRdb;
import dev.millrace.engine.value.SliceSink;
import dev.millrace.engine.value.ValueSink;
import dev.millrace.engine.value.WalkSequence;
import java.util.function.LongConsumer;

/** Saves a sketch's arrays, either at once or in slices. Owned by: executor thread. */
sealed interface ArraySink {
  /** The size of the records of {@link #columns}. */
  int RECORD_BYTES = 16;

  /** Saves an array as a string field. */
  void string(long array, long bytes);

  /** Saves one field of all records, then another. A column's writer gets each record's address. */
  void columns(long array, long bytes, LongConsumer first, LongConsumer second);

  private static void forEach(long records, long bytes, LongConsumer column) {
    for (long offset = 0; offset < bytes; offset += RECORD_BYTES) {
      column.accept(records + offset);
    }
  }

  /** Writes everything before it returns. */
  record AtOnce(ValueSink to) implements ArraySink {
    @Override
    public void string(long array, long bytes) {
      ModuleRdb.beginString(to);
      to.string(array, bytes);
    }

    @Override
    public void columns(long array, long bytes, LongConsumer first, LongConsumer second) {
      forEach(array, bytes, first);
      forEach(array, bytes, second);
    }
  }

  /** Leaves gaps for large arrays, and adds the walks that fill them to {@code started}. */
  record InSlices(SliceSink to, BlockWalks walks, WalkSequence started) implements ArraySink {
    @Override
    public void string(long array, long bytes) {
      if (!BlockWalks.canWalk(bytes)) {
        new AtOnce(to).string(array, bytes);
        return;
      }
      ModuleRdb.beginString(to);
      started.add(to.stringInSlices(walks, array, bytes));
    }

    @Override
    public void columns(long array, long bytes, LongConsumer first, LongConsumer second) {
      if (!BlockWalks.canWalk(bytes)) {
        new AtOnce(to).columns(array, bytes, first, second);
        return;
      }
      int firstGap = to.leaveGap();
      int secondGap = to.leaveGap();
      started.add(
          walks.start(
              array,
              bytes,
              (offset, page, pageBytes) -> {
                to.atRange(firstGap, offset, offset + pageBytes);
                forEach(page, pageBytes, first);
                to.atRange(secondGap, offset, offset + pageBytes);
                forEach(page, pageBytes, second);
              }));
    }
  }
}
