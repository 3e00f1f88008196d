package dev.millrace.aof.core;

import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.ledger.Ledger;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.backlog.Environment;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * The base snapshots of an open AOF, newest first, at most one per offset. A base is added only
 * after its file is durable and listed in the manifest.
 *
 * <p>Owned by: the holder of the {@link Catalog}'s lock; {@link #all} is thread-safe.
 */
final class HeldBases {
  private final SegmentStore store;
  private final Ledger ledger;
  private final LongSupplier clockMillis;
  private final Environment environment;
  private final ManifestFile manifest;
  private final PendingDeletions deletions;

  // Immutable and replaced whole, so that readers need no lock.
  private volatile List<Base> files = List.of();
  private volatile List<BaseInfo> bases = List.of();
  private volatile List<BaseInfo> afterGaps = List.of();
  private long gapStart = -1;
  private volatile boolean beganEmpty;
  private volatile long beganAt;
  private volatile long fetchedUpTo;

  HeldBases(
      SegmentStore store,
      Ledger ledger,
      LongSupplier clockMillis,
      Environment environment,
      ManifestFile manifest,
      PendingDeletions deletions,
      RecoveredLog found) {
    this.store = store;
    this.ledger = ledger;
    this.clockMillis = clockMillis;
    this.environment = environment;
    this.manifest = manifest;
    this.deletions = deletions;
    replace(found);
  }

  List<BaseInfo> all() {
    return bases;
  }

  /** Those of {@link #all} that no gap separates from the end of the AOF. */
  List<BaseInfo> afterGaps() {
    return afterGaps;
  }

  /** Takes the segments and gaps that precede the contiguous part of the AOF. */
  void follow(List<Segment> former) {
    gapStart = former.isEmpty() ? -1 : former.getLast().start();
    afterGaps = bases.stream().filter(base -> base.offset() > gapStart).toList();
  }

  List<Base> files() {
    return files;
  }

  /** Whether the dataset is known to have been empty at offset 0. Thread-safe. */
  boolean beganEmpty() {
    return beganEmpty;
  }

  /** See {@link Catalog#beganAt}. */
  long beganAt() {
    return beganAt;
  }

  /** The segments before this offset were fetched from another server. */
  long fetchedUpTo() {
    return fetchedUpTo;
  }

  /** Records that the AOF has got an older segment. */
  void extendedBy(long start, long end) {
    beganAt = Math.min(beganAt, start);
    fetchedUpTo = Math.max(fetchedUpTo, end);
  }

  /** Takes the bases of an AOF that was replaced on disk. */
  void replace(RecoveredLog found) {
    beganEmpty = found.beganEmpty() && found.bases().stream().allMatch(base -> base.start() > 0);
    beganAt = found.beganAt();
    fetchedUpTo = found.fetchedUpTo();
    replace(found.bases());
  }

  private void replace(List<Base> found) {
    found.forEach(base -> base.readHead(store));
    files = List.copyOf(found);
    bases = found.stream().map(Base::info).toList();
    afterGaps = bases.stream().filter(base -> base.offset() > gapStart).toList();
  }

  /**
   * Installs a finished file as the current base snapshot:
   *
   * <pre>
   * 1. If an old base has the same offset, invalidate its ledger record. If there is
   *    no old base and the dataset began empty, record that.
   * 2. Give the draft's file its final name, and fsync the directory.
   * 3. Replace the manifest.
   * 4. Record the new base in the ledger.
   * </pre>
   *
   * <p>The caller then deletes the old bases, and after them the old segments.
   *
   * <p>If the server crashes before step 3, startup uses the old base and deletes the unlisted new
   * file. After step 3, startup uses the new base. A crash may leave either base without a ledger
   * record. That base is still valid, but startup cannot check its length.
   */
  void adopt(FinishedBase draft, Segment[] segments) throws IOException {
    long offset = draft.offset();
    BaseName name = new BaseName(offset);
    if (bases.stream().anyMatch(b -> b.offset() == offset)) {
      // The new base will overwrite the file of an old base at the same offset. First record in the
      // ledger that the old base is deleted. Otherwise, after a crash, recovery would check the new
      // file against the old file's length.
      ledger.append(new LedgerRecord.BaseRetired(offset, clockMillis.getAsLong()));
      ledger.sync();
    }
    // A base at offset 0 may hold data that no command has written, such as a migrated dump.rdb.
    beganEmpty &= offset > 0;
    if (beganEmpty && bases.isEmpty()) {
      ledger.append(new LedgerRecord.BeganEmpty(clockMillis.getAsLong()));
      ledger.syncUnlessDiskFull();
    }
    store.rename(draft.temporaryName(), name.fileName());
    store.syncDirectory();
    manifest.setBase(name, segments);
    ledger.append(
        new LedgerRecord.BaseAdopted(
            offset, draft.bytes(), clockMillis.getAsLong(), draft.crc32c()));
    ledger.syncUnlessDiskFull();
    BaseInfo info = BaseInfo.of(store, name, draft.bytes());
    add(Base.trusted(info, draft.crc32c(), draft.stamp(), environment.monotonicMillis()));
  }

  private void add(Base base) {
    List<Base> all = new ArrayList<>(files);
    all.removeIf(b -> b.start() == base.start());
    all.add(base);
    all.sort(Comparator.comparingLong(Base::start).reversed());
    replace(all);
  }

  /** Takes a base out of the AOF, and leaves its file to {@link PendingDeletions}. */
  void delete(BaseInfo base) {
    replace(files.stream().filter(file -> file.start() != base.offset()).toList());
    deletions.add(
        base.bytes(),
        () -> {
          store.delete(new BaseName(base.offset()).fileName());
          ledger.append(new LedgerRecord.BaseRetired(base.offset(), clockMillis.getAsLong()));
        });
  }

  /**
   * Deletes the base snapshots before the given offset, in an in-memory AOF. The caller passes the
   * lowest offset that a {@link Pin} protects. No replica needs an earlier base, because each full
   * sync takes a pin at its base's offset, even before that base is written.
   */
  void deleteBefore(long pinnedOffset) throws IOException {
    for (BaseInfo base : bases) {
      if (base.offset() < pinnedOffset) {
        store.delete(new BaseName(base.offset()).fileName());
      }
    }
    replace(files.stream().filter(b -> b.start() >= pinnedOffset).toList());
  }
}
