package dev.millrace.engine.offline;

import dev.millrace.aof.check.TailCheck;
import dev.millrace.aof.core.StockBarrier;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.recovery.RdbAux;
import dev.millrace.engine.recovery.stream.UnitScanner;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * Completes the manifest of an AOF that a tool has put together from verified files.
 *
 * <p>Owned by: one thread.
 */
public final class RestoredManifest {
  private RestoredManifest() {}

  /**
   * Returns the manifest of a copied AOF, adjusted so that the copy is safe to load.
   *
   * <p>If Redis would load the AOF incorrectly, this method adds the {@link StockBarrier}, which
   * makes Redis refuse the manifest.
   *
   * <p>The last segment may contain valid zero bytes that look like corruption. A starting server
   * could not verify them, because the copy has no checksums. In that case this method appends an
   * empty segment. The server trusts all segments except the last, because they have been fsynced.
   */
  public static Manifest completed(SegmentStore store, Manifest listed) throws IOException {
    int database = 0;
    BaseName base = listed.base();
    if (base != null) {
      database = RdbAux.selectedDatabase(RdbAux.of(store.path(base.fileName()), new Config()));
    }
    Manifest manifest = listed;
    for (Manifest.Entry entry : listed.segments()) {
      SegmentName name = entry.segment();
      try (SegmentFile file = store.openToRead(name.fileName());
          Arena arena = Arena.ofShared()) {
        MemorySegment content = file.map(arena, file.size());
        if (database != 0 && file.size() > 0 && !StockBarrier.beginsWithSelect(content)) {
          manifest = manifest.misreadAt(name.startOffset());
        }
        if (!entry.equals(listed.segments().getLast())) {
          database = SelectedDatabase.after(content, database);
        } else if (!TailCheck.of(store, name, content, name.startOffset(), new UnitScanner())
            .doubtful()
            .isEmpty()) {
          SegmentName empty = new SegmentName(name.startOffset() + file.size());
          store.create(empty.fileName()).close();
          manifest = manifest.plus(empty);
        }
      }
    }
    return manifest;
  }
}
