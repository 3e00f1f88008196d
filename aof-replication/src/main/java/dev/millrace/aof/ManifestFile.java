package dev.millrace.aof;

import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.SegmentName;
import java.io.IOException;
import java.util.List;
import java.util.Objects;

/**
 * The manifest of an open log: what it lists now, and the only way to rewrite it.
 *
 * <p>The copy in memory changes only after the file has. Steps that the start postponed for lack of
 * disk space run before any rewrite, because one of them may write an older manifest.
 *
 * <p>Owned by: the holder of {@link SegmentedLog}'s lock; {@link #isListed} is for any thread.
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

  /** Whether a manifest is kept on disk, so that a restart recovers from the log. */
  boolean isListed() {
    return listed;
  }

  /** Continues with the manifest of a log that has replaced this one on disk. */
  void replace(RecoveredLog found) {
    manifest = found.manifest();
    late = found.late();
    listed = true;
    barrier.reset(manifest);
  }

  /** Lists new segments, if a manifest is kept. */
  void addSegments(List<SegmentName> segments) throws IOException {
    if (listed) {
      Manifest with = manifest;
      for (SegmentName segment : segments) {
        with = with.plus(segment);
      }
      write(with);
    }
  }

  /**
   * Lists a base and the segments from its offset on; a manifest is kept from now on. If the
   * manifest cannot be written, the base's file is deleted unless a manifest lists it: the old one,
   * or the new one if only its fsync has failed.
   */
  void setBase(BaseName base, Segment[] segments) throws IOException {
    Manifest with = LogFiles.manifestOf(manifest, base, segments);
    try {
      write(with);
    } catch (IOException e) {
      if (!base.equals(manifest.base()) && !base.equals(onDisk().base())) {
        store.delete(base.fileName());
      }
      throw e;
    }
    if (!listed) {
      // If this fails, the AOF still awaits its first base, so that another one is written.
      store.delete(LogFiles.REPLICAS_ONLY);
      listed = true;
    }
  }

  /** What the file lists; nothing if it is missing or unreadable. */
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

  /** Whether the start has postponed anything that is not written yet. Any thread. */
  boolean hasLateSteps() {
    return !late.isFinished();
  }

  /** Writes what the start postponed for lack of disk space. */
  void finishLateSteps() throws IOException {
    late.finish();
  }

  private void write(Manifest with) throws IOException {
    late.finish();
    barrier.write(with);
    manifest = with;
  }
}
