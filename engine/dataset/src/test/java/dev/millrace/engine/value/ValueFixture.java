package dev.millrace.engine.value;

import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.keyspace.KeyspaceClock;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;

/** A keyspace with all value types, plus scratch slots for keys and arguments. */
public final class ValueFixture implements AutoCloseable {
  private static final int SLOTS = 4;
  private static final int SLOT_BYTES = 128 * 1024;

  public final SlabAllocator memory = new SlabAllocator();
  public final ChosenLimits limits = new ChosenLimits();
  public final Keyspace keyspace;
  public final ValueTypes types;
  long nowMillis = 1_700_000_000_000L;
  private final long stage = memory.allocate(SLOTS * SLOT_BYTES);

  public ValueFixture(long seed) {
    keyspace =
        new Keyspace(memory, KeyspaceClock.of(() -> nowMillis), new SplittableRandom(seed), 2);
    types = new ValueTypes(memory, limits, keyspace);
  }

  public Database db() {
    return keyspace.database(0);
  }

  /**
   * Copies the text into an off-heap buffer, and returns the buffer's address.
   *
   * @param slot which of the fixture's buffers to overwrite
   */
  public long stage(int slot, String text) {
    byte[] bytes = text.getBytes(StandardCharsets.ISO_8859_1);
    long at = stage + (long) slot * SLOT_BYTES;
    Memory.put(at, bytes, 0, bytes.length);
    return at;
  }

  public long hash(String key) {
    return Memory.hash(stage(0, key), key.length());
  }

  /** Returns the address of a key's entry, or 0 if the key does not exist. */
  public long entry(String key) {
    return db().find(stage(0, key), key.length(), hash(key));
  }

  public void delete(String key) {
    db().delete(stage(0, key), key.length(), hash(key));
  }

  public static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.ISO_8859_1);
  }

  /** Memory used by entries and values, excluding the databases' hash tables. */
  public long bytesInEntries() {
    return keyspace.usedBytes() - keyspace.tableBytes() - memory.accountedBytesOf(stage);
  }

  /** Frees everything. Closing the allocator reports any leak. */
  @Override
  public void close() {
    keyspace.close();
    types.close();
    memory.free(stage);
    memory.close();
  }
}
