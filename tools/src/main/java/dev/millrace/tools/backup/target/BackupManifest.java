package dev.millrace.tools.backup.target;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.millrace.aof.core.LogOptions;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.engine.offline.SelectedDatabase;
import dev.millrace.engine.recovery.RdbAux;
import dev.millrace.engine.snapshot.RdbFormatException;
import dev.millrace.engine.snapshot.RdbReader;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.util.List;

/**
 * Writes the manifest of one branch of a backup, for a server that starts from a copy of it.
 *
 * <p>Redis begins each file in database 0. If a segment begins in another one, the manifest makes
 * Redis refuse the directory (decision 0055). To know that, this class reads each finished segment
 * after the newest base once. A comment in the manifest records that, so that a restarted backup
 * connects without reading them again.
 *
 * <p>Owned by: one thread.
 */
public final class BackupManifest {
  private static final String NAME = Manifest.fileName(LogOptions.DEFAULTS.name());
  private static final String SCANNED =
      "# The database at the start of each segment was checked.\n";

  private long scannedUpTo = -1;

  /** The database that is selected at {@link #scannedUpTo}. */
  private int database;

  private long misread = Manifest.NOT_MISREAD;

  /** Lists the newest base and the segments after it. Call before a new segment gets any bytes. */
  public void update(SegmentStore store) throws IOException {
    String stored = store.exists(NAME) ? Files.readString(store.path(NAME), ISO_8859_1) : "";
    if (scannedUpTo < 0 && stored.endsWith(SCANNED)) {
      resume(stored);
    }
    Manifest manifest = Manifest.EMPTY;
    for (SegmentName name :
        store.list().stream().flatMap(one -> SegmentName.parse(one).stream()).sorted().toList()) {
      BaseName base = new BaseName(name.startOffset());
      manifest = (store.exists(base.fileName()) ? manifest.withBase(base) : manifest).plus(name);
    }
    BaseName base = manifest.base();
    if (base != null) {
      scan(store, base, manifest.segments());
    }
    manifest = manifest.misreadAt(misread);
    if (!stored.equals(manifest.format() + SCANNED)) {
      manifest.write(store, LogOptions.DEFAULTS.name(), SCANNED);
    }
  }

  private void resume(String stored) {
    try {
      Manifest earlier = Manifest.parse(stored);
      if (earlier.base() == null) {
        // A new branch has a manifest before its base, and nothing was scanned then.
        return;
      }
      scannedUpTo = earlier.lastSegment();
      misread = earlier.misread();
      database = misread == scannedUpTo ? SelectedDatabase.UNKNOWN : 0;
    } catch (IllegalArgumentException corrupt) {
      // The segments are read again, and the manifest is replaced.
    }
  }

  private void scan(SegmentStore store, BaseName base, List<Manifest.Entry> segments)
      throws IOException {
    if (base.offset() > scannedUpTo) {
      reached(base.offset(), databaseOf(store, base));
    }
    for (int i = 1; i < segments.size(); i++) {
      long start = segments.get(i).segment().startOffset();
      if (start > scannedUpTo) {
        try (SegmentFile before = store.openToRead(segments.get(i - 1).segment().fileName());
            Arena arena = Arena.ofConfined()) {
          reached(start, SelectedDatabase.after(before.map(arena, before.size()), database));
        }
      }
    }
  }

  private void reached(long segmentStart, int selected) {
    scannedUpTo = segmentStart;
    database = selected;
    if (selected != 0) {
      misread = segmentStart;
    }
  }

  private static int databaseOf(SegmentStore store, BaseName base) throws IOException {
    try (FileChannel file = FileChannel.open(store.path(base.fileName()));
        RdbReader reader = new RdbReader(file, 1, false)) {
      return RdbAux.selectedDatabase(reader.readHeader());
    } catch (RdbFormatException corrupt) {
      return SelectedDatabase.UNKNOWN;
    }
  }
}
