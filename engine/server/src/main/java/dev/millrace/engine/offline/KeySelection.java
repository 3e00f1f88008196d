package dev.millrace.engine.offline;

import dev.millrace.engine.glob.GlobPattern;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.memory.SlotHashing;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Selects keys by glob pattern, exact name or hash slot. */
public final class KeySelection {
  private final byte @Nullable [] pattern;
  private final List<byte[]> names;
  private final BitSet slots = new BitSet();

  /**
   * Selects the keys that match the pattern or have one of the names.
   *
   * @param pattern a glob pattern, as for KEYS; null for none
   */
  public KeySelection(byte @Nullable [] pattern, List<byte[]> names) {
    this.pattern = pattern;
    this.names = names;
  }

  /** All keys. */
  public static KeySelection all() {
    return new KeySelection(new byte[] {'*'}, List.of());
  }

  /** The keys in these hash slots. */
  public static KeySelection ofSlots(BitSet slots) {
    KeySelection selection = new KeySelection(null, List.of());
    selection.slots.or(slots);
    return selection;
  }

  boolean isByNameOnly() {
    return pattern == null && slots.isEmpty();
  }

  List<byte[]> names() {
    return names;
  }

  /** These keys and some more. */
  public KeySelection and(List<byte[]> more) {
    KeySelection wider =
        new KeySelection(pattern, Stream.concat(names.stream(), more.stream()).toList());
    wider.slots.or(slots);
    return wider;
  }

  /** Whether it selects all keys. */
  public boolean isAll() {
    return Arrays.equals(pattern, new byte[] {'*'});
  }

  /** Matches off-heap key names against the selection. Owned by: one thread. */
  public final class Filter implements AutoCloseable {
    private final Region glob = new Region(pattern == null ? 1 : pattern.length + 1);
    private final Set<ByteBuffer> exact = new HashSet<>();

    /** Rules out most other keys without an allocation. */
    private final BitSet hashes = new BitSet();

    private final int hashMask =
        16 * Integer.highestOneBit(Math.clamp(names.size(), 1 << 12, 1 << 24)) - 1;
    final boolean isAll = isAll();

    public Filter() {
      if (pattern != null) {
        Memory.put(glob.address(), pattern, 0, pattern.length);
      }
      try (Region copy =
          new Region(1L + names.stream().mapToInt(name -> name.length).max().orElse(0))) {
        for (byte[] name : names) {
          exact.add(ByteBuffer.wrap(name));
          Memory.put(copy.address(), name, 0, name.length);
          hashes.set(shortHash(copy.address(), name.length));
        }
      }
    }

    private int shortHash(long address, int length) {
      return (int) Memory.hash(address, length) & hashMask;
    }

    public boolean matches(long address, int length) {
      return isAll
          || (pattern != null
              && GlobPattern.matches(glob.address(), pattern.length, address, length))
          || (!slots.isEmpty() && slots.get(SlotHashing.slot(address, length)))
          || (hashes.get(shortHash(address, length))
              && exact.contains(Memory.view(address, length)));
    }

    @Override
    public void close() {
      glob.close();
    }
  }
}
