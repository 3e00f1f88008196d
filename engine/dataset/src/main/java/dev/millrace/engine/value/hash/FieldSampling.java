package dev.millrace.engine.value.hash;

import dev.millrace.engine.struct.EntryVisitor;
import dev.millrace.engine.value.ItemTable;
import dev.millrace.engine.value.Sample;
import java.util.random.RandomGenerator;

/**
 * Picks random unexpired fields of a table-encoded hash. A replica without its master deletes no
 * expired field, so these may be any share of the hash.
 *
 * <p>Owned by: executor thread.
 */
final class FieldSampling {
  /**
   * Draws from the table, and rejects expired fields, while one in so many is unexpired. So at most
   * that share of a hash ever joins the order without a TTL.
   */
  private static final int DRAWS_PER_FIELD_MAX = 100;

  private final ItemTable table;
  private final FieldOrder order;
  private final FieldExpiry expiry;
  private final RandomGenerator random;

  FieldSampling(ItemTable table, FieldOrder order, FieldExpiry expiry, RandomGenerator random) {
    this.table = table;
    this.order = order;
    this.expiry = expiry;
    this.random = random;
  }

  /** Returns the item of a field, or 0 if all have expired. */
  long pick(long entry) {
    table.open(entry);
    long live = expiry.liveLength(entry);
    return live == 0 ? 0 : pick(entry, live);
  }

  private long pick(long entry, long live) {
    if (usesOrder(entry, live)) {
      return order.itemAt(entry, table.dict.size() - 1 - random.nextLong(live));
    }
    long item;
    do {
      item = table.randomItem(random);
    } while (live < table.dict.size() && expiry.isExpired(item));
    return item;
  }

  /** If so, the unexpired fields are the last ones in the order. */
  private boolean usesOrder(long entry, long live) {
    if (live * DRAWS_PER_FIELD_MAX >= table.dict.size()) {
      return false;
    }
    order.includeAll(entry, table);
    return true;
  }

  /** Visits {@code count} distinct fields, or all if there are fewer. */
  void sample(long entry, long count, EntryVisitor to) {
    table.open(entry);
    long live = expiry.liveLength(entry);
    if (live == table.dict.size() && count < live) {
      Sample.of(table.dict, count, random, to);
    } else if (live > 0) {
      Sample.of(live, () -> pick(entry, live), all -> forEach(entry, live, all), count, random, to);
    }
  }

  private void forEach(long entry, long live, EntryVisitor to) {
    if (usesOrder(entry, live)) {
      order.forEach(entry, table.dict.size() - live, live, to);
      return;
    }
    table.dict.forEach(item -> {
      if (!expiry.isExpired(item)) {
        to.visit(item);
      }
    });
  }
}
