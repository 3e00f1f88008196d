package dev.millrace.engine.snapshot;

import dev.millrace.engine.memory.Memory;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.PriorityQueue;

/**
 * Holds snapshot data in a scratch file until it can be encoded.
 *
 * <p>RDB stores each value contiguously, but the fragments of large values arrive interleaved and
 * out of order. A large value therefore stays in the scratch file until all its fragments have
 * arrived. Ordinary ({@link SnapshotLane#MAIN}) chunks also go to the file if write commands
 * produce them faster than they can be encoded.
 *
 * <p>Tracking the fragments takes little heap memory. Consecutive fragments of a value are linked
 * into a chain inside the file, and the heap holds only one small record per chain. There is at
 * most one chain for each page or node of the value.
 *
 * <p>Owned by: snapshot thread.
 */
final class SpilledChunks {
  /**
   * Consecutive fragments of a large value, stored as a linked list in the scratch file. Sorting a
   * value's chains by {@link #ORDER} puts its fragments in RDB order.
   */
  private record Chain(int gap, long high, long low, long first) {
    static final Comparator<Chain> ORDER =
        (a, b) -> {
          if (a.gap != b.gap) {
            return Integer.compare(a.gap, b.gap);
          }
          return a.high != b.high
              ? Long.compareUnsigned(a.high, b.high)
              : Long.compareUnsigned(a.low, b.low);
        };
  }

  /** Spilled data that is ready to be encoded incrementally. */
  @FunctionalInterface
  private interface Ready {
    /** Encodes about one chunk of the data, and returns whether more remains. */
    boolean encodeSome() throws IOException;
  }

  private final ScratchSlots scratch;
  private final SnapshotEncoding encoding;
  private final Map<Integer, Value> incomplete = new HashMap<>();
  private final ArrayDeque<Ready> ready = new ArrayDeque<>();

  SpilledChunks(ScratchSlots scratch, SnapshotEncoding encoding) {
    this.scratch = scratch;
    this.encoding = encoding;
  }

  /** Copies a chunk to the scratch file. */
  void add(SnapshotChunk chunk) throws IOException {
    long position = scratch.reserve();
    if (chunk.lane() == SnapshotLane.MAIN) {
      encodeLater(ScratchSlots.extent(position, chunk.fill()));
    } else {
      for (int offset = 0;
          offset < chunk.fill();
          offset += Fragment.bytes(chunk.address() + offset)) {
        addFragment(chunk, position, offset);
      }
    }
    scratch.write(position, chunk);
    for (int at = 0; at < chunk.lentBytes(); at += SnapshotChannel.CHUNK_BYTES) {
      int bytes = Math.min(SnapshotChannel.CHUNK_BYTES, chunk.lentBytes() - at);
      encodeLater(scratch.put(Memory.view(chunk.lentAddress() + at, bytes)));
    }
  }

  private void encodeLater(long extent) {
    ready.add(() -> {
      encoding.encode(scratch.take(extent), ScratchSlots.bytes(extent));
      return false;
    });
  }

  private void addFragment(SnapshotChunk chunk, long chunkPosition, int offset) throws IOException {
    long fragment = chunk.address() + offset;
    long extent = ScratchSlots.extent(chunkPosition + offset, Fragment.bytes(fragment));
    Value value = incomplete.computeIfAbsent(Fragment.value(fragment), _ -> new Value());
    long lastOffset = value.lastPosition - chunkPosition;
    if (Fragment.kind(fragment) != Fragment.CONTINUED) {
      value.chains.add(
          new Chain(
              Fragment.gap(fragment), Fragment.high(fragment), Fragment.low(fragment), extent));
    } else if (lastOffset >= 0 && lastOffset < offset) {
      Memory.putLong(chunk.address() + lastOffset + Fragment.NEXT, extent);
    } else {
      scratch.overwrite(value.lastPosition + Fragment.NEXT, extent);
    }
    value.lastPosition = chunkPosition + offset;
    if (Fragment.kind(fragment) == Fragment.LAST) {
      incomplete.remove(Fragment.value(fragment));
      ready.add(value);
    }
  }

  /**
   * Whether the scratch file holds data that can be encoded now. That data must be encoded before
   * any newer {@link SnapshotLane#MAIN} chunk.
   */
  boolean hasReady() {
    return !ready.isEmpty();
  }

  /**
   * Reads about one chunk from the scratch file and encodes it as RDB. Call only if {@link
   * #hasReady} is true.
   */
  void encodeSome() throws IOException {
    if (!ready.element().encodeSome()) {
      ready.remove();
    }
  }

  /**
   * Checks that all fragments of every large value have arrived.
   *
   * @throws IllegalStateException if a value is still incomplete
   */
  void requireComplete() {
    if (!incomplete.isEmpty()) {
      throw new IllegalStateException("the snapshot was finished inside a large value");
    }
  }

  /** A large value whose fragments are waiting in the scratch file. */
  private final class Value implements Ready {
    final PriorityQueue<Chain> chains = new PriorityQueue<>(Chain.ORDER);

    /** The file position of the most recently added fragment. */
    long lastPosition;

    /** The scratch file location of the next fragment in the current chain, or 0. */
    private long next;

    @Override
    public boolean encodeSome() throws IOException {
      for (int done = 0; done < SnapshotChannel.CHUNK_BYTES; ) {
        if (next == 0 && chains.isEmpty()) {
          encoding.requireComplete();
          return false;
        }
        long extent = next != 0 ? next : chains.remove().first;
        long fragment = scratch.take(extent);
        int bytes = ScratchSlots.bytes(extent);
        next = Fragment.next(fragment);
        encoding.encode(fragment + Fragment.HEADER_BYTES, bytes - Fragment.HEADER_BYTES);
        done += bytes;
      }
      return true;
    }
  }
}
