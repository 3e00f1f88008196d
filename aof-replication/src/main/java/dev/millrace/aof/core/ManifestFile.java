package dev.millrace.aof.core;

import dev.millrace.aof.directory.LogFiles;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.SegmentName;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the current manifest of an open AOF. All manifest updates go through this class. The file
 * is updated first, then the in-memory copy.
 *
 * <p>If the disk is full at startup, recovery defers writing its manifest ({@link LateSteps}). That
 * deferred write must not overwrite a newer manifest. Every update therefore completes the deferred
 * write first.
 *
 * <p>Owned by: the holder of the {@link Catalog}'s lock; {@link #isListed} is thread-safe.
 */
final class ManifestFile {
  private static final Logger LOG = LoggerFactory.getLogger(ManifestFile.class);

  private final SegmentStore store;
  private final String logName;
  private final StockBarrier barrier;
  private Manifest manifest;
  private volatile LateSteps late;
  // Never goes back to false.
  private volatile boolean listed;

  ManifestFile(SegmentStore store, String logName, RecoveredLog found) {
    this.store = store;
    this.logName = logName;
    this.manifest = found.manifest();
    this.late = found.late();
    this.listed = found.listed();
    this.barrier = new StockBarrier(store, logName);
    barrier.reset(listed ? manifest : null);
  }

  StockBarrier barrier() {
    return barrier;
  }

  /** Whether the AOF has a manifest on disk, which means that a restart would load the AOF. */
  boolean isListed() {
    return listed;
  }

  /** Switches to the new manifest after the AOF was replaced on disk. */
  void replace(RecoveredLog found) {
    manifest = found.manifest();
    late = found.late();
    listed = true;
    barrier.reset(manifest);
  }

  /** Adds segments to the manifest, if the AOF has one. */
  void addSegments(List<SegmentName> segments) throws IOException {
    if (listed) {
      Manifest updated = manifest;
      for (SegmentName segment : segments) {
        updated = updated.plus(segment);
      }
      write(updated);
    }
  }

  /**
   * Creates or replaces the manifest, so that it lists this base and the segments after it.
   *
   * <p>If the write fails, this method deletes the base file, unless a restart needs it. A restart
   * needs the file if the old manifest lists the same file name. It also needs the file if the new
   * manifest is already in place, and only the final fsync failed.
   */
  void setBase(BaseName base, Segment[] segments) throws IOException {
    Manifest updated = manifestOf(manifest, base, segments);
    try {
      write(updated);
    } catch (IOException e) {
      if (!base.equals(manifest.base()) && !base.equals(onDisk().base())) {
        store.delete(base.fileName());
      }
      throw e;
    }
    if (!listed) {
      // The AOF now has its first manifest. Delete the replicas-only marker file, which tells a
      // restart to ignore the AOF. If the deletion fails, the server tries again with a new base
      // snapshot.
      store.delete(LogFiles.REPLICAS_ONLY);
      listed = true;
    }
  }

  /**
   * Returns a copy of the manifest that lists the given base and every segment from the base's
   * offset on.
   */
  private static Manifest manifestOf(Manifest old, BaseName base, Segment[] segments) {
    Manifest updated = old.withBase(base);
    for (Segment segment : segments) {
      boolean known = updated.segments().stream().anyMatch(e -> e.segment().equals(segment.name()));
      if (segment.start() >= base.offset() && !known) {
        updated = updated.plus(segment.name());
      }
    }
    return updated;
  }

  /** Reads the manifest file; returns an empty manifest if it is missing or invalid. */
  private Manifest onDisk() throws IOException {
    try {
      return Objects.requireNonNullElse(Manifest.read(store, logName), Manifest.EMPTY);
    } catch (IllegalArgumentException unreadable) {
      return Manifest.EMPTY;
    }
  }

  /** Writes the manifest again if another program has deleted or changed it. */
  void restore() throws IOException {
    if (listed && late.isFinished() && !isIntact(onDisk())) {
      write(manifest);
      LOG.warn(
          "AOF manifest {} was missing or changed, and has been rewritten.",
          store.directory().resolve(Manifest.fileName(logName)));
    }
  }

  private boolean isIntact(Manifest found) {
    return Objects.equals(found.base(), manifest.base())
        && found.segments().equals(manifest.segments());
  }

  /** Whether any deferred startup steps are pending. Thread-safe. */
  boolean hasLateSteps() {
    return !late.isFinished();
  }

  /** Runs the startup steps that were deferred for lack of disk space. */
  void finishLateSteps() throws IOException {
    late.finish();
  }

  private void write(Manifest updated) throws IOException {
    late.finish();
    barrier.write(updated);
    manifest = updated;
  }
}
