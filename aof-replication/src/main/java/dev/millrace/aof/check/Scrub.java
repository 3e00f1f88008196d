package dev.millrace.aof.check;

import dev.millrace.aof.core.Catalog;
import dev.millrace.aof.core.CheckedFile;
import dev.millrace.aof.core.Segment;
import dev.millrace.aof.core.Verification;
import dev.millrace.aof.files.FileStamp;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Checks an AOF's files in the background, in small steps. Each step compares the metadata ({@link
 * FileStamp}) of many files, which quickly reveals changes by other programs. Each step also
 * verifies a small amount of data against its checksum, which over time reveals disk corruption.
 *
 * <p>Owned by: one thread at a time, never the executor.
 */
public final class Scrub {
  private static final int STAMPS_PER_STEP = 256;
  private static final long WHOLE_FILE_PERIOD_MILLIS = TimeUnit.HOURS.toMillis(6);

  // The open segment is verified repeatedly as it grows. The interval is 1 s for each MB in the
  // segment, but at least 5 s.
  private static final long OPEN_BYTES_PER_MILLI = 1000;
  private static final long OPEN_PERIOD_MILLIS_MIN = 5000;

  private final Catalog log;
  private final FileChecks checks;
  private int nextStamp;
  private @Nullable Verification inProgress;
  private @Nullable FileStamp openStamp;
  private long openWritten = -1;
  private long openVerifiedMillis;
  private long openVerifiedEnd;

  /** Creates a scrubber for the files of an AOF. */
  public Scrub(FileChecks checks) {
    this.log = checks.catalog();
    this.checks = checks;
    this.openVerifiedMillis = log.environment().monotonicMillis();
  }

  /** Whether this scrubber belongs to the given AOF. */
  public boolean belongsTo(FileChecks other) {
    return checks == other;
  }

  /**
   * Runs one scrubbing step. Verifies about {@code bytesMax} bytes, plus any file whose metadata
   * has changed.
   */
  public void step(long bytesMax) throws IOException {
    log.restoreManifest();
    if (checks.doubts() > 0) {
      checks.readDoubts();
    }
    List<CheckedFile> files = checks.files();
    for (int i = 0; i < Math.min(files.size(), STAMPS_PER_STEP); i++) {
      nextStamp = (nextStamp + 1) % files.size();
      checks.check(files.get(nextStamp));
    }
    checkIdleOpenSegment();
    long left = bytesMax;
    for (int i = 0; i < STAMPS_PER_STEP && left > 0; i++) {
      Verification next = inProgress == null ? beginNext(files) : inProgress;
      if (next == null) {
        return;
      }
      inProgress = null;
      if (!files.contains(next.file())) {
        continue;
      }
      left -= next.advance(left);
      if (next.isDone()) {
        checks.recordResult(next);
      } else {
        inProgress = next;
      }
    }
  }

  /**
   * Verifies the open segment if its file changed while the server appended nothing. Another
   * program must then have written to the file.
   */
  private void checkIdleOpenSegment() throws IOException {
    long written = log.writtenOffset();
    Segment open = log.segmentAt(written);
    if (open == null || open.isBad()) {
      return;
    }
    FileStamp stamp = log.store().stamp(open.fileName());
    boolean isIdle = written == openWritten && written == log.writtenOffset();
    boolean hasChanged = !Objects.equals(stamp, openStamp);
    openWritten = written;
    openStamp = stamp;
    if (isIdle && hasChanged) {
      checks.verify(open);
    }
  }

  /**
   * Starts verifying the next file that is due, or returns null if none is. Prefers the newest file
   * that was never verified, and then the file whose last verification is oldest.
   */
  private @Nullable Verification beginNext(List<CheckedFile> files) throws IOException {
    long now = log.environment().monotonicMillis();
    CheckedFile oldest = null;
    for (CheckedFile file : files) {
      if (file.isBad() || file.content().bytes() == 0) {
        continue;
      }
      if (!file.content().isComplete()) {
        if (now - openVerifiedMillis >= openPeriodMillis(file)) {
          openVerifiedMillis = now;
          openVerifiedEnd = file.start() + file.content().bytes();
          return new Verification(log.store(), file);
        }
      } else if (oldest == null || file.verifiedMillis() < oldest.verifiedMillis()) {
        oldest = file;
      }
    }
    return oldest != null && oldest.verifiedMillis() <= now - WHOLE_FILE_PERIOD_MILLIS
        ? new Verification(log.store(), oldest)
        : null;
  }

  private long openPeriodMillis(CheckedFile open) {
    long bytes = open.content().bytes();
    return open.start() + bytes == openVerifiedEnd
        ? WHOLE_FILE_PERIOD_MILLIS
        : Math.max(OPEN_PERIOD_MILLIS_MIN, bytes / OPEN_BYTES_PER_MILLI);
  }
}
