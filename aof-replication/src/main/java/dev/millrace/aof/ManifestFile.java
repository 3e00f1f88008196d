package dev.millrace.aof;

import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.SegmentName;
import java.io.IOException;
import java.util.List;
import java.util.Objects;

/**
 * Holds the current manifest of an open AOF. All manifest updates go through this class. The file
 * is updated first, then the in-memory copy.
 *
 * <p>If the disk was full at startup, a manifest write from recovery may still be pending ({@link
 * LateSteps}). Every update runs the pending steps first. Otherwise the old manifest could later
 * overwrite the new one.
 *
 * <p>Owned by: the holder of {@link SegmentedLog}'s lock; {@link #isListed} is thread-safe.
 */
final class ManifestFile {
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
   * <p>If the manifest cannot be written, this method deletes the base file. There are two
   * exceptions, in which a restart needs the file: the old manifest lists a base with the same
   * name, or the new manifest is already in place and only its final fsync failed.
   */
  void setBase(BaseName base, Segment[] segments) throws IOException {
    Manifest updated = LogFiles.manifestOf(manifest, base, segments);
    try {
      write(updated);
    } catch (IOException e) {
      if (!base.equals(manifest.base()) && !base.equals(onDisk().base())) {
        store.delete(base.fileName());
      }
      throw e;
    }
    if (!listed) {
      // A restart can now load this AOF, so delete the marker file that says otherwise. If the
      // deletion throws, the AOF still counts as having no base, and the server retries with a new
      // base snapshot.
      store.delete(LogFiles.REPLICAS_ONLY);
      listed = true;
    }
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
      SegmentedLog.LOGGER.warn(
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
