package dev.millrace.engine.struct;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.memory.SlabAllocator;
import org.junit.jupiter.api.Test;

class BucketTest {
  /**
   * The fingerprints (16 bits of a key's hash) to insert, including boundary values.
   *
   * <p>Empty slots and links to overflow buckets look like fingerprint 0. The test inserts 0 last,
   * to check that a lookup does not mistake them for an entry.
   */
  private static final long[] FINGERPRINTS = {
    0xffff, 0x8000, 0x7fff, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 0
  };

  @Test
  void shouldFindAFingerprintAnywhereInTheBucketChain() {
    SlabAllocator memory = new SlabAllocator();
    long head = memory.allocateZeroed(Bucket.BYTES);
    for (int added = 0; added < FINGERPRINTS.length; added++) {
      Bucket.add(memory, head, fingerprint(added) | entry(added));
      for (int i = 0; i < FINGERPRINTS.length; i++) {
        assertThat(Bucket.likely(head, fingerprint(i)))
            .as("entry %d of %d", i, added + 1)
            .isEqualTo(i <= added ? entry(i) : 0);
      }
    }
    memory.abandon();
  }

  private static long fingerprint(int i) {
    return FINGERPRINTS[i] << Bucket.FINGERPRINT_SHIFT;
  }

  private static long entry(int i) {
    return i % 2 == 0 ? Bucket.ADDRESS_MASK - i : i;
  }
}
