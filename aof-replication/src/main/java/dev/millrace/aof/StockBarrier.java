package dev.millrace.aof;

import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.Manifest;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Makes a stock server refuse the manifest while it would load wrong data (decision 0055). It would
 * miss the segments that are not listed yet. And it begins each file in database 0, which
 * <i>misreads</i> a replica's segment that continues in another database without a {@code SELECT}.
 *
 * <p>The barrier is a line that is appended before such bytes are written. It is not fsynced: the
 * journal must not wait for that, and only a crash of the process is promised.
 *
 * <p>Threads: any. The monitor is never held during an fsync, and never taken by the executor.
 */
public final class StockBarrier {

  private static final byte[] SELECT = "*2\r\n$6\r\nSELECT\r\n".getBytes(StandardCharsets.US_ASCII);

  private final SegmentStore store;
  private final String logName;

  /** The newest segment that is misread, listed or not. */
  private final AtomicLong misread = new AtomicLong();

  // Guarded by this.
  private long newestSegment;
  private @Nullable Manifest onDisk;
  private long bytesOnDisk;
  private boolean warnsOfUnlisted;

  StockBarrier(SegmentStore store, String logName) {
    this.store = store;
    this.logName = logName;
  }

  /** Whether a stock server knows the database of what follows these bytes. */
  public static boolean beginsWithSelect(MemorySegment stream) {
    return stream.byteSize() >= SELECT.length
        && stream.asSlice(0, SELECT.length).mismatch(MemorySegment.ofArray(SELECT)) < 0;
  }

  /**
   * Marks the newest segment of a manifest that may be misread, for a caller that does not know
   * which database is selected where.
   */
  static Manifest suspect(SegmentStore store, Manifest manifest) throws IOException {
    Manifest plain = new Manifest(manifest.base(), manifest.baseSequence(), manifest.segments());
    for (Manifest.Entry entry : manifest.segments().reversed()) {
      try (SegmentFile file = store.openToRead(entry.segment().fileName())) {
        ByteBuffer first = ByteBuffer.allocate(SELECT.length);
        boolean _ = file.readFully(first, 0);
        if (first.position() > 0 && !beginsWithSelect(MemorySegment.ofBuffer(first.flip()))) {
          return plain.misreadAt(entry.segment().startOffset());
        }
      }
    }
    return plain;
  }

  /** Treats every segment that does not begin with a {@code SELECT} as misread. Does I/O. */
  public void suspectAll() throws IOException {
    Manifest listed = Manifest.read(store, logName);
    if (listed != null) {
      misreadAt(suspect(store, listed).misread());
    }
  }

  /** Notes a segment that is misread. Never blocks. */
  public void misreadAt(long segment) {
    misread.accumulateAndGet(segment, Math::max);
  }

  /** The newest segment that is misread, or {@link Manifest#NOT_MISREAD}. Never blocks. */
  public long misread() {
    return misread.get();
  }

  /** Continues with another AOF, whose manifest is null if none is kept. */
  synchronized void reset(@Nullable Manifest manifest) {
    misread.set(manifest == null ? Manifest.NOT_MISREAD : manifest.misread());
    newestSegment = 0;
    onDisk = manifest;
    bytesOnDisk = manifest == null ? 0 : manifest.format().length();
    warnsOfUnlisted = false;
  }

  /** Brings the barrier up to date, before the journal writes to {@code segment}. */
  synchronized void raiseFor(long segment) throws IOException {
    newestSegment = segment;
    try {
      appendMissing(Manifest.fileName(logName));
    } catch (NoSuchFileException deleted) {
      // The manifest that takes its place gets the barrier.
    }
  }

  /** Replaces the manifest by one that has the barrier, if that is still needed. */
  void write(Manifest manifest) throws IOException {
    Manifest next = manifest.misreadAt(misread());
    String temporary = next.writeTemporary(store, logName);
    synchronized (this) {
      Manifest before = onDisk;
      long bytesBefore = bytesOnDisk;
      boolean warnedBefore = warnsOfUnlisted;
      try {
        onDisk = next;
        bytesOnDisk = next.format().length();
        warnsOfUnlisted = false;
        appendMissing(temporary);
        store.rename(temporary, Manifest.fileName(logName));
      } catch (IOException e) {
        onDisk = before;
        bytesOnDisk = bytesBefore;
        warnsOfUnlisted = warnedBefore;
        store.delete(temporary);
        throw e;
      }
    }
    store.syncDirectory();
  }

  private void appendMissing(String fileName) throws IOException {
    Manifest listed = onDisk;
    if (listed == null) {
      return;
    }
    Manifest wanted = listed.misreadAt(misread());
    if (wanted.misread() != listed.misread()) {
      append(fileName, Manifest.misreadLine(wanted.misread()));
      onDisk = wanted;
    }
    if (!warnsOfUnlisted && newestSegment > listed.lastSegment()) {
      append(fileName, Manifest.UNLISTED_LINE);
      warnsOfUnlisted = true;
    }
  }

  private void append(String fileName, String line) throws IOException {
    try (SegmentFile file = store.open(fileName)) {
      file.write(ByteBuffer.wrap(line.getBytes(StandardCharsets.US_ASCII)), bytesOnDisk);
    }
    bytesOnDisk += line.length();
  }
}
