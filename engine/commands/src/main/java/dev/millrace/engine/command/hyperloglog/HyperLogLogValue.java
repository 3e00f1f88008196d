package dev.millrace.engine.command.hyperloglog;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.string.StringValue;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Scratch;
import dev.millrace.engine.struct.HyperLogLog;
import dev.millrace.engine.struct.SparseRegisters;
import java.util.function.LongSupplier;

/**
 * A reusable handle for updating the HyperLogLog string under one key. The value may move, grow, or
 * convert from sparse to dense. A valid value of either encoding is always stored inline in its
 * entry.
 *
 * <p>Owned by: executor thread.
 */
final class HyperLogLogValue {
  static final CommandError NOT_AN_HLL =
      CommandError.ofData("WRONGTYPE Key is not a valid HyperLogLog string value.");
  static final CommandError CORRUPT =
      CommandError.ofData("INVALIDOBJ Corrupted HLL object detected");

  private final LongSupplier sparseBytesMax;
  private final Scratch scratch;
  private final SparseRegisters sparse = new SparseRegisters();

  private Database database;
  private long hash;
  private long entry;

  /**
   * Creates an unbound handle.
   *
   * @param sparseBytesMax the setting {@code hll-sparse-max-bytes}
   */
  HyperLogLogValue(LongSupplier sparseBytesMax, Scratch scratch, Keyspace keyspace) {
    this.sparseBytesMax = sparseBytesMax;
    this.scratch = scratch;
    this.database = keyspace.database(0);
  }

  /** Throws if the entry is not a HyperLogLog. A missing entry (0) is accepted. */
  static void require(long entry) {
    StringValue.require(entry);
    if (entry != 0
        && (Entry.isInt(entry)
            || !HyperLogLog.hasValidHeader(Entry.valueAddress(entry), Entry.valueLength(entry)))) {
      throw NOT_AN_HLL;
    }
  }

  /** Points this handle at an existing key, which must have passed {@link #require}. */
  void open(Call call, int key, long found) {
    database = call.database();
    hash = call.keyHash(key);
    entry = database.reserveString(found, hash, 0);
    sparse.begin();
  }

  /** Creates an empty HyperLogLog under a new key, and points this handle at it. */
  void create(Call call, int key) {
    database = call.database();
    hash = call.keyHash(key);
    entry = database.setZeros(call.address(key), call.length(key), hash, HyperLogLog.EMPTY_BYTES);
    HyperLogLog.create(address());
    sparse.begin();
  }

  long address() {
    return Entry.valueAddress(entry);
  }

  long bytes() {
    return Entry.valueLength(entry);
  }

  boolean isDense() {
    return HyperLogLog.isDense(address());
  }

  /** Raises a register to {@code rank}; returns false if it is already at least that high. */
  boolean raise(int register, int rank) {
    long address = address();
    if (HyperLogLog.isDense(address)) {
      return HyperLogLog.raiseDense(address, register, rank);
    }
    if (!SparseRegisters.canHold(rank)) {
      return raiseDensely(register, rank);
    }
    int bytes = (int) bytes();
    if (Entry.encoding(entry) == Entry.BLOB || !sparse.locate(address, bytes, register)) {
      throw CORRUPT;
    }
    if (!sparse.wouldRaise(address, rank)) {
      return false;
    }
    int growth = sparse.growth(address);
    if (growth > 0 && bytes + growth > sparseBytesMax.getAsLong()) {
      return raiseDensely(register, rank);
    }
    entry = database.resizeInline(entry, hash, bytes + Math.max(0, growth));
    int length = sparse.raise(address(), bytes, rank);
    entry = database.resizeInline(entry, hash, length);
    HyperLogLog.invalidateCache(address());
    return true;
  }

  private boolean raiseDensely(int register, int rank) {
    makeDense();
    return HyperLogLog.raiseDense(address(), register, rank);
  }

  /** Converts to the dense encoding. */
  void makeDense() {
    long dense = scratch.reserve(HyperLogLog.DENSE_BYTES);
    if (Entry.encoding(entry) == Entry.BLOB || !HyperLogLog.toDense(address(), bytes(), dense)) {
      throw CORRUPT;
    }
    entry = database.resizeInline(entry, hash, HyperLogLog.DENSE_BYTES);
    Memory.copy(dense, address(), HyperLogLog.DENSE_BYTES);
  }
}
