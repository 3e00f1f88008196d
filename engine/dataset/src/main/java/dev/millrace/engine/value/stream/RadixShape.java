package dev.millrace.engine.value.stream;

/**
 * Computes the {@code radix-tree-nodes} field of XINFO STREAM: the number of nodes that Redis's
 * compressed radix tree would have for this stream. That tree has one node per branch point, per
 * non-branching run of bytes, and per leaf. The count is updated incrementally, by comparing each
 * added or removed ID with its neighbours.
 */
final class RadixShape {
  private static final int ID_BYTES = 16;

  private final StreamId low = new StreamId();
  private final StreamId high = new StreamId();

  /**
   * Returns how many nodes Redis's radix tree would gain if this stream ID were inserted.
   *
   * @param others the IDs already in the tree, which must not include this one
   */
  int difference(IdTree others, long millis, long sequence) {
    long before = others.floor(millis, sequence);
    long after = others.ceiling(millis, sequence);
    if (before == 0 && after == 0) {
      return 1; // an empty radix tree has one node; with one ID, it has two
    }
    // The longest prefix, in bytes, that the new ID shares with an existing ID. The radix tree
    // branches at this depth.
    int depth = Math.max(shared(before, millis, sequence), shared(after, millis, sequence));
    range(depth, millis, sequence);
    long first = others.ceiling(low.millis, low.sequence);
    long outerBefore = others.previous();
    long last = others.floor(high.millis, high.sequence);
    long outerAfter = others.next();
    int added = 1 + run(depth + 1, ID_BYTES);
    int lower =
        first == last ? ID_BYTES : shared(first, IdTree.millisOf(last), IdTree.sequenceOf(last));
    if (lower == depth) {
      return added; // the branch node already exists
    }
    int upper =
        Math.max(shared(outerBefore, millis, sequence), shared(outerAfter, millis, sequence));
    int runBefore = run(upper + 1, lower);
    return added + run(upper + 1, depth) + 1 + run(depth + 1, lower) - runBefore;
  }

  private static int run(int from, int to) {
    return to > from ? 1 : 0;
  }

  /**
   * Sets {@code low} and {@code high} to the smallest and largest IDs that share a prefix of {@code
   * bytes} bytes with the given ID.
   */
  private void range(int bytes, long millis, long sequence) {
    long millisMask = bytes >= 8 ? -1 : bytes == 0 ? 0 : -1L << (64 - 8 * bytes);
    long sequenceMask = bytes <= 8 ? 0 : -1L << (128 - 8 * bytes);
    low.set(millis & millisMask, sequence & sequenceMask);
    high.set(millis | ~millisMask, sequence | ~sequenceMask);
  }

  /**
   * Length in bytes of the common prefix of the block's ID and the given ID; -1 if the block is 0.
   */
  private static int shared(long block, long millis, long sequence) {
    if (block == 0) {
      return -1;
    }
    long byTime = IdTree.millisOf(block) ^ millis;
    if (byTime != 0) {
      return Long.numberOfLeadingZeros(byTime) >>> 3;
    }
    return 8 + (Long.numberOfLeadingZeros(IdTree.sequenceOf(block) ^ sequence) >>> 3);
  }
}
