package dev.millrace.aof.core;

import dev.millrace.aof.directory.SegmentFiles;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.aof.ledger.RetentionLimit;
import dev.millrace.backlog.Check;
import java.io.IOException;

/**
 * The changes of an AOF's set of files. Each keeps the laws, whoever asks for it and for whatever
 * reason.
 *
 * <p>Owned by: the holder of the {@link Catalog}'s lock. Only a {@link Step} receives one.
 */
public final class Edit {
  /** Work under the lock that guards the set of files. */
  @FunctionalInterface
  public interface Step {
    void run(Edit edit) throws IOException;
  }

  private final Catalog catalog;
  private final HeldSegments segments;
  private final HeldBases bases;
  private final Tail tail;
  private final PendingDeletions deletions;

  Edit(
      Catalog catalog,
      HeldSegments segments,
      HeldBases bases,
      Tail tail,
      PendingDeletions deletions) {
    this.catalog = catalog;
    this.segments = segments;
    this.bases = bases;
    this.tail = tail;
    this.deletions = deletions;
  }

  /**
   * Makes a snapshot the base that a restart loads, once the journal has begun a segment at its
   * offset (law L4). See {@link HeldBases#adopt} for crash safety.
   */
  public void adoptBase(FinishedBase base) throws IOException {
    tail.awaitSegmentAt(base.offset());
    bases.adopt(base, tail.listedSegments());
  }

  /** Takes a base out of the AOF. {@link Catalog#editAndDelete} deletes its file. */
  public void retireBase(BaseInfo base, RetentionLimit limit) {
    long restorableFrom = catalog.oldestRestorableOffset();
    bases.delete(base);
    recordShortening(restorableFrom, limit);
  }

  /** Deletes the bases of an in-memory AOF that no full sync has pinned. */
  public void deleteUnpinnedBases() throws IOException {
    Check.that(catalog.isInMemory(), "a restart needs the base on disk");
    bases.deleteBefore(segments.pinnedFrom());
  }

  /**
   * Takes the oldest segment or gap out of the AOF, unless a {@link Pin} keeps it (law L3). {@link
   * Catalog#editAndDelete} deletes its file. A crash may bring that back, which is harmless because
   * the manifest does not list it.
   *
   * @param why the reason, for the ledger
   * @param overridesReaders whether the pins of readers are revoked; the server's own never are
   */
  public boolean retireOldestSegment(RetentionLimit limit, String why, boolean overridesReaders) {
    Segment oldest = segments.oldest();
    long end = oldest.end(tail.written());
    long restorableFrom = catalog.oldestRestorableOffset();
    if (!segments.dropOldest(end, limit, overridesReaders)) {
      return false;
    }
    if (oldest.isGap()) {
      bases.follow(segments.former());
      deletions.add(0, () -> catalog.store().delete(oldest.fileName()));
    } else {
      catalog
          .ledger()
          .append(new LedgerRecord.Retired(oldest.start(), end, catalog.nowMillis(), why));
      deletions.add(
          oldest.storedBytes(), () -> SegmentFiles.delete(catalog.store(), oldest.name()));
    }
    recordShortening(restorableFrom, limit);
    return true;
  }

  /** If the restorable period has become shorter, records the cause for the tools. */
  private void recordShortening(long before, RetentionLimit limit) {
    long after = catalog.oldestRestorableOffset();
    if (after != before) {
      catalog.ledger().append(new LedgerRecord.Shortened(after, catalog.nowMillis(), limit));
    }
  }

  /** Adds a sealed segment that ends where the first one begins (law L2). */
  public void prepend(Segment older) {
    segments.prepend(older);
    bases.follow(segments.former());
    bases.extendedBy(older.start(), older.end(0));
  }

  /** Replaces a compressed segment with its plain form. */
  public void expand(Segment compressed) {
    segments.exchange(compressed, compressed.expanded());
  }

  /** Replaces a segment with its compressed form, unless a reader may need the plain file. */
  public boolean compress(Segment plain, Segment compressed) {
    return segments.exchangeUnlessRead(plain, compressed);
  }
}
