package dev.millrace.engine.memory;

/**
 * The hash function for a keyspace's keys. Key lookups must use their keyspace's instance; fields,
 * members and channels use {@link Memory#hash}.
 *
 * <p>An abstract class rather than an interface, so that the JIT compiler devirtualizes calls
 * without a type check while only one subclass is loaded.
 *
 * <p>Thread-safe.
 */
public abstract class KeyHashing {
  /** Uses {@link Memory#hash} unchanged. */
  public static final KeyHashing PLAIN = new Plain();

  private static final class Plain extends KeyHashing {
    @Override
    public long hash(long address, long length) {
      return Memory.hash(address, length);
    }

    @Override
    public boolean encodesSlot() {
      return false;
    }
  }

  KeyHashing() {}

  /** The hash of a key. */
  public abstract long hash(long address, long length);

  /** Whether a hash encodes the key's cluster slot; see {@link SlotHashing#slotOf}. */
  public abstract boolean encodesSlot();
}
