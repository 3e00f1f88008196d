package dev.millrace.engine.command.hyperloglog;

import static dev.millrace.engine.command.CommandFlag.DENYOOM;
import static dev.millrace.engine.command.CommandFlag.FAST;
import static dev.millrace.engine.command.CommandFlag.MAY_REPLICATE;
import static dev.millrace.engine.command.CommandFlag.READONLY;
import static dev.millrace.engine.command.CommandFlag.WRITE;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.KeySpec;
import dev.millrace.engine.config.KeyspaceEvents;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.keyspace.ExpiryMode;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.Scratch;
import dev.millrace.engine.struct.HyperLogLog;
import dev.millrace.engine.struct.RegisterUnion;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * PFADD, PFCOUNT and PFMERGE; also registers PFDEBUG and PFSELFTEST.
 *
 * <p>Owned by: executor thread.
 */
public final class HyperLogLogCommands implements CommandGroup {
  private final Scratch scratch;
  private final HyperLogLogValue value;
  private final RegisterUnion union = new RegisterUnion();
  private final int[] histogram = new int[64];

  /**
   * Creates the commands.
   *
   * @param sparseBytesMax supplies the current {@code hll-sparse-max-bytes}
   * @param scratch working buffer; the caller closes it
   */
  public HyperLogLogCommands(LongSupplier sparseBytesMax, Scratch scratch, Keyspace keyspace) {
    this.scratch = scratch;
    this.value = new HyperLogLogValue(sparseBytesMax, scratch, keyspace);
  }

  @Override
  public void declare(CommandTable table) {
    table.add(
        declaration("pfadd", "Adds elements to a HyperLogLog.")
            .arity(-2)
            .flags(WRITE, DENYOOM, FAST)
            .keys(1, 1, 1, "RW", "insert")
            .complexity("O(1) for each element.")
            .arguments(Argument.key("key"), Argument.of("element", "string").optional().multiple())
            .handledBy(this::add));
    table.add(
        declaration("pfcount", "Estimates the number of distinct elements added.")
            .arity(-2)
            .flags(READONLY, MAY_REPLICATE)
            .keys(
                new KeySpec(
                    1,
                    "",
                    0,
                    KeySpec.Find.RANGE,
                    -1,
                    1,
                    0,
                    List.of("RW", "access"),
                    "RW because it may change the internal representation of the key, and propagate"
                        + " to replicas"))
            .complexity(
                "O(1) for one key; O(N) in the number of keys otherwise, with a large constant.")
            .arguments(Argument.key("key").multiple())
            .handledBy(this::count));
    table.add(
        declaration("pfmerge", "Merges HyperLogLogs into one.")
            .arity(-2)
            .flags(WRITE, DENYOOM)
            .keys(1, 1, 1, "RW", "access", "insert")
            .keys(2, -1, 1, "RO", "access")
            .complexity("O(N) in the number of keys, with a large constant.")
            .arguments(
                Argument.key("destkey"),
                new Argument("sourcekey", "key", "", 1, "", List.of("multiple"), List.of()))
            .handledBy(this::merge));
    new HyperLogLogDebug(value, scratch).declare(table);
  }

  static Command.Builder declaration(String name, String summary) {
    return Command.named(name)
        .group("hyperloglog")
        .since("2.8.9")
        .categories("hyperloglog")
        .summary(summary);
  }

  private void add(Call call) {
    long entry = call.database().findForWrite(call.address(1), call.length(1), call.keyHash(1));
    HyperLogLogValue.require(entry);
    long changes = 0;
    if (entry == 0) {
      value.create(call, 1);
      changes++;
    } else {
      value.open(call, 1, entry);
    }
    for (int i = 2; i < call.argc(); i++) {
      long hash = HyperLogLog.hash(call.address(i), call.length(i));
      if (value.raise(HyperLogLog.register(hash), HyperLogLog.rank(hash))) {
        changes++;
      }
    }
    if (changes > 0) {
      HyperLogLog.invalidateCache(value.address());
      call.changed(changes);
      call.keyChanged(1);
      call.notify(KeyspaceEvents.STRING, "pfadd", 1);
    }
    call.reply().integer(changes > 0 ? 1 : 0);
  }

  private void count(Call call) {
    if (call.argc() > 2) {
      collect(call);
      call.reply().integer(union.count());
      return;
    }
    long entry = call.database().find(call.address(1), call.length(1), call.keyHash(1));
    if (entry == 0) {
      call.reply().integer(0);
      return;
    }
    HyperLogLogValue.require(entry);
    // PFCOUNT caches its result inside the value, which is a write. A replica skips this, because
    // its dataset and replication stream must stay identical to the master's.
    boolean mayChange = call.keyspace().expiryMode() != ExpiryMode.HIDE;
    if (mayChange && Entry.encoding(entry) == Entry.EMBSTR) {
      entry = call.database().reserveString(entry, call.keyHash(1), 0);
    }
    long cardinality = HyperLogLog.cached(Entry.valueAddress(entry));
    if (cardinality < 0) {
      cardinality = estimate(Entry.valueAddress(entry), Entry.valueLength(entry));
      if (cardinality < 0) {
        throw HyperLogLogValue.CORRUPT;
      }
      if (mayChange) {
        value.open(call, 1, entry);
        HyperLogLog.cache(value.address(), cardinality);
        call.changed();
        call.keyChanged(1);
      }
    }
    call.reply().integer(cardinality);
  }

  private long estimate(long address, long bytes) {
    if (!HyperLogLog.isDense(address)) {
      return HyperLogLog.count(address, bytes, histogram);
    }
    union.clear();
    union.merge(address, bytes);
    return union.count();
  }

  private void merge(Call call) {
    boolean anyDense = collect(call);
    long entry = call.database().findForWrite(call.address(1), call.length(1), call.keyHash(1));
    if (entry == 0) {
      value.create(call, 1);
    } else {
      value.open(call, 1, entry);
    }
    if (anyDense && !value.isDense()) {
      value.makeDense();
    }
    if (value.isDense()) {
      // Overwriting the destination loses nothing, because the union already includes the
      // destination's old registers.
      union.writeTo(value.address());
    } else {
      for (int i = union.nextNonZero(0); i < HyperLogLog.REGISTERS; i = union.nextNonZero(i + 1)) {
        value.raise(i, union.register(i));
      }
    }
    HyperLogLog.invalidateCache(value.address());
    call.changed();
    call.keyChanged(1);
    call.notify(KeyspaceEvents.STRING, "pfadd", 1);
    call.reply().ok();
  }

  /** Merges the registers of all keys; returns whether any of them is dense. */
  private boolean collect(Call call) {
    union.clear();
    boolean anyDense = false;
    for (int i = 1; i < call.argc(); i++) {
      long entry = call.database().find(call.address(i), call.length(i), call.keyHash(i));
      if (entry == 0) {
        continue;
      }
      HyperLogLogValue.require(entry);
      long address = Entry.valueAddress(entry);
      anyDense |= HyperLogLog.isDense(address);
      if (!union.merge(address, Entry.valueLength(entry))) {
        throw HyperLogLogValue.CORRUPT;
      }
    }
    return anyDense;
  }
}
