package dev.millrace.engine.simulation.disk;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A simulated file, which tracks both its current content and its fsynced content.
 *
 * <p>A power failure loses unsynced writes in one of two ways. In the first, all writes after a
 * random point are lost. In the second, each sector independently reverts to some state that it has
 * had since the last fsync. Where appended data is lost, the file reads as zeros.
 */
final class RegularFile implements Inode {
  private static final int SECTOR_BYTES = 512;

  private static final class Content {
    byte[] bytes = {};
    int size;

    void write(int position, byte[] from, int start, int length) {
      if (position + length > bytes.length) {
        bytes = Arrays.copyOf(bytes, Math.max(position + length, 2 * bytes.length));
      }
      System.arraycopy(from, start, bytes, position, length);
      size = Math.max(size, position + length);
    }

    void truncate(int length) {
      if (length < size) {
        Arrays.fill(bytes, length, size, (byte) 0);
        size = length;
      }
    }
  }

  /** A write, or a truncation if {@code bytes} is null. */
  @SuppressWarnings("ArrayRecordComponent") // Array contents are never compared.
  private record Change(int position, byte @Nullable [] bytes) {}

  private Content visible = new Content();
  private final Content synced = new Content();
  private final List<Change> unsynced = new ArrayList<>();
  private long modifiedMillis;
  private boolean hasDroppedPages;

  int size() {
    return visible.size;
  }

  int syncedSize() {
    return synced.size;
  }

  long modifiedMillis() {
    return modifiedMillis;
  }

  byte[] content() {
    return Arrays.copyOf(visible.bytes, visible.size);
  }

  byte[] syncedContent() {
    return Arrays.copyOf(synced.bytes, synced.size);
  }

  int read(ByteBuffer into, long position) {
    if (position >= visible.size) {
      return -1;
    }
    int length = Math.min(into.remaining(), visible.size - (int) position);
    into.put(visible.bytes, (int) position, length);
    return length;
  }

  void write(int position, byte[] bytes, long nowMillis) {
    visible.write(position, bytes, 0, bytes.length);
    unsynced.add(new Change(position, bytes));
    modifiedMillis = nowMillis;
  }

  void truncate(int length, long nowMillis) {
    visible.truncate(length);
    unsynced.add(new Change(length, null));
    modifiedMillis = nowMillis;
  }

  /** An fsync in progress. It persists only the changes that were made before it started. */
  final class Sync {
    private final @Nullable Change last = unsynced.isEmpty() ? null : unsynced.getLast();
    private final int size = visible.size;

    void complete() {
      covered().forEach(change -> persist(change, _ -> true));
      covered().clear();
      if (hasDroppedPages && unsynced.isEmpty()) {
        synced.write(size, new byte[0], 0, 0);
      }
    }

    /** Simulates a failed fsync, which marks the dirty pages clean without writing them to disk. */
    void drop() {
      hasDroppedPages |= covered().removeIf(change -> change.bytes() != null);
    }

    private List<Change> covered() {
      return unsynced.subList(0, unsynced.indexOf(last) + 1);
    }
  }

  Sync beginSync() {
    return new Sync();
  }

  /**
   * Evicts the file's clean pages from the page cache, and returns whether data was lost. A failed
   * fsync can mark pages clean without writing them to disk, so evicting those pages loses their
   * content.
   */
  boolean evict() {
    if (hasDroppedPages) {
      int size = visible.size;
      revertToSynced();
      unsynced.forEach(change -> apply(change, visible, _ -> true));
      visible.write(size, new byte[0], 0, 0);
    }
    return hasDroppedPages;
  }

  /** Overwrites a random fsynced sector with garbage. Returns false if no sector is fsynced. */
  boolean corrupt(RandomGenerator random) {
    int size = Math.min(synced.size, visible.size);
    if (size == 0) {
      return false;
    }
    int at = random.nextInt(size) / SECTOR_BYTES * SECTOR_BYTES;
    byte[] garbage = new byte[Math.min(SECTOR_BYTES, size - at)];
    random.nextBytes(garbage);
    synced.write(at, garbage, 0, garbage.length);
    visible.write(at, garbage, 0, garbage.length);
    return true;
  }

  void touch(long nowMillis) {
    modifiedMillis = Math.max(nowMillis, modifiedMillis + 1);
  }

  @Override
  public void cutPower(RandomGenerator random) {
    if (random.nextInt(3) == 0) {
      loseTail(random);
    } else {
      loseSectors(random);
    }
    if (visible.size > synced.size && random.nextBoolean()) {
      synced.write(visible.size, new byte[0], 0, 0);
    }
    unsynced.clear();
    hasDroppedPages = false;
    revertToSynced();
  }

  private void loseTail(RandomGenerator random) {
    int sectors =
        unsynced.stream()
            .mapToInt(
                change -> change.bytes() == null ? 1 : change.bytes().length / SECTOR_BYTES + 2)
            .sum();
    int[] surviving = {random.nextInt(sectors + 1)};
    unsynced.forEach(change -> persist(change, _ -> surviving[0]-- > 0));
  }

  /**
   * Discards unsynced writes in random sectors. Once a write to a sector is lost, all later writes
   * to that sector are lost too.
   */
  private void loseSectors(RandomGenerator random) {
    int lossPercent = 1 << random.nextInt(7);
    Set<Integer> lost = new HashSet<>();
    for (Change change : unsynced) {
      persist(
          change,
          sector ->
              !lost.contains(sector) && !(random.nextInt(100) < lossPercent && lost.add(sector)));
    }
  }

  private void revertToSynced() {
    visible = new Content();
    visible.write(0, synced.bytes, 0, synced.size);
  }

  private void persist(Change change, IntPredicate sectorSurvives) {
    apply(change, synced, sectorSurvives);
  }

  private static void apply(Change change, Content to, IntPredicate sectorSurvives) {
    byte[] bytes = change.bytes();
    if (bytes == null) {
      if (sectorSurvives.test(-1)) {
        to.truncate(change.position());
      }
      return;
    }
    for (int from = 0; from < bytes.length; ) {
      int at = change.position() + from;
      int length = Math.min(bytes.length - from, SECTOR_BYTES - at % SECTOR_BYTES);
      if (sectorSurvives.test(at / SECTOR_BYTES)) {
        to.write(at, bytes, from, length);
      }
      from += length;
    }
  }
}
