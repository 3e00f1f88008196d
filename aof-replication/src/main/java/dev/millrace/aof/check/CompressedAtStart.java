package dev.millrace.aof.check;

import dev.millrace.aof.directory.CompressedIndex;
import dev.millrace.aof.directory.LogFiles;
import dev.millrace.aof.directory.SegmentFiles;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.format.ShellWord;
import dev.millrace.aof.integrity.LogDamagedException;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.aof.ledger.LedgerState;
import dev.millrace.aof.zstd.CorruptFrameException;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decides at startup what to do with each compressed segment. A segment before the base snapshot
 * stays compressed. A later one is decompressed, because it is needed to load the dataset. Leftover
 * files are deleted.
 *
 * <p>When an older Millrace release replaces the AOF, it leaves the old AOF's compressed segments
 * behind. Those must not be mistaken for part of the new AOF (law L5). A compressed segment is
 * therefore accepted only if its checksum is recorded in the ledger.
 *
 * <p>Owned by: the thread that starts the server.
 */
public final class CompressedAtStart {
  private final SegmentStore store;
  private final List<String> report;
  private final Map<SegmentName, CompressedIndex> older = new HashMap<>();

  public CompressedAtStart(SegmentStore store, List<String> report) {
    this.store = store;
    this.report = report;
  }

  /** Returns the segments that stay compressed, all of which are older than the base snapshot. */
  public Map<SegmentName, CompressedIndex> older() {
    return older;
  }

  /**
   * Keeps, decompresses or deletes each compressed segment.
   *
   * @param from the offset of the base
   * @param ledger null if the ledger is lost
   */
  public void reconcile(
      LogFiles files, boolean hasManifest, long from, @Nullable LedgerState ledger)
      throws IOException {
    for (SegmentName name : files.compressed()) {
      boolean isNeeded = name.startOffset() >= from;
      LedgerRecord.Sealed seal = ledger == null ? null : ledger.sealed(name.startOffset());
      if (files.segments().contains(name) && !isNeeded && isIncompleteCopy(name, seal)) {
        store.delete(name.fileName());
        report.add(
            "removed " + name + ", which is an incomplete copy of " + name.compressedFileName());
        keep(name, false, seal);
      } else if (files.segments().contains(name)) {
        remove(name, "is a copy of " + name);
      } else if (ledger == null ? isNeeded && hasManifest : seal == null) {
        remove(name, "is not part of this AOF");
      } else {
        keep(name, isNeeded, seal);
      }
    }
  }

  /**
   * Whether the uncompressed file is a partial copy of the compressed one, as after an interrupted
   * {@code zstd -d}.
   */
  private boolean isIncompleteCopy(SegmentName name, LedgerRecord.@Nullable Sealed seal)
      throws IOException {
    try (SegmentFile plain = store.openToRead(name.fileName())) {
      return seal != null
          && plain.size() < seal.end() - name.startOffset()
          && CompressedIndex.read(store, name).plainCrc32c() == seal.crc32c();
    } catch (CorruptFrameException e) {
      return false;
    }
  }

  private void keep(SegmentName name, boolean isNeeded, LedgerRecord.@Nullable Sealed seal)
      throws IOException {
    try {
      CompressedIndex index = CompressedIndex.read(store, name);
      if (seal != null
          && (seal.crc32c() != index.plainCrc32c()
              || seal.end() != name.startOffset() + index.table().plainBytes())) {
        throw new CorruptFrameException(name.compressedFileName(), "it differs from the ledger");
      }
      if (isNeeded) {
        SegmentFiles.expand(store, name, Long.MAX_VALUE);
        store.delete(name.compressedFileName());
        report.add("expanded " + name.compressedFileName() + ", which follows the base");
      } else {
        older.put(name, index);
      }
    } catch (CorruptFrameException e) {
      if (isNeeded) {
        throw new LogDamagedException(
            name.compressedFileName(),
            name.startOffset(),
            "the segment " + e.problem(),
            "millrace aof truncate " + ShellWord.of(store.directory()) + " " + name.startOffset());
      }
      remove(name, e.problem());
    }
  }

  /**
   * Deletes the compressed segments that are no part of the chain. The server does not track them,
   * so they would otherwise stay on disk forever.
   */
  public void removeOmittedBy(SegmentChain chain) throws IOException {
    for (SegmentName name : older.keySet().stream().sorted().toList()) {
      if (chain.omits(name)) {
        remove(name, "is not contiguous with the AOF");
      }
    }
  }

  private void remove(SegmentName name, String reason) throws IOException {
    store.delete(name.compressedFileName());
    report.add("removed " + name.compressedFileName() + ", which " + reason);
  }
}
