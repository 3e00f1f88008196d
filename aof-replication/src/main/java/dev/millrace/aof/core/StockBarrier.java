package dev.millrace.aof.core;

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
 * Makes stock Redis refuse to start on this AOF whenever it would load wrong data (decision 0055).
 * There are two cases. First, Redis would miss segments that the manifest does not list yet.
 * Second, Redis starts each file in database 0, but a replica's segment may continue in another
 * database without a {@code SELECT}. Redis would then <i>misread</i> the segment, that is, apply it
 * to the wrong database.
 *
 * <p>The barrier is a manifest line that Redis rejects. The line is appended before the affected
 * bytes are written. It is not fsynced, because the journal must not wait. The barrier therefore
 * survives a process crash, but may be lost in a power cut.
 *
 * <p>Threads: any. The monitor is never held during an fsync, and never taken by the executor.
 */
public final class StockBarrier {

  private static final byte[] SELECT = "*2\r\n$6\r\nSELECT\r\n".getBytes(StandardCharsets.US_ASCII);

  private final SegmentStore store;
  private final String logName;

  /**
   * Start offset of the newest segment that stock Redis would apply to the wrong database. The
   * manifest may not list that segment yet.
   */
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

  /**
   * Whether the bytes begin with a SELECT, so that stock Redis applies them to the right database.
   */
  public static boolean beginsWithSelect(MemorySegment stream) {
    return stream.byteSize() >= SELECT.length
        && stream.asSlice(0, SELECT.length).mismatch(MemorySegment.ofArray(SELECT)) < 0;
  }

  /**
   * Finds the newest segment that does not begin with a SELECT. Stock Redis would apply that
   * segment to database 0, which may be wrong. Use this method if you do not know which database
   * each segment starts in.
   *
   * @return a copy of the manifest that flags that segment, if any, as unsafe for stock Redis
   */
  public static Manifest flagMissingSelect(SegmentStore store, Manifest manifest)
      throws IOException {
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

  /**
   * Flags the AOF as unsafe for stock Redis if any segment in the manifest does not begin with a
   * {@code SELECT}. Does I/O.
   */
  public void flagIfSelectMissing() throws IOException {
    Manifest listed = Manifest.read(store, logName);
    if (listed != null) {
      misreadAt(flagMissingSelect(store, listed).misread());
    }
  }

  /** Records that stock Redis would apply this segment to the wrong database. Never blocks. */
  public void misreadAt(long segment) {
    misread.accumulateAndGet(segment, Math::max);
  }

  /**
   * Returns the start offset of the newest segment that stock Redis would apply to the wrong
   * database, or {@link Manifest#NOT_MISREAD}. Never blocks.
   */
  public long misread() {
    return misread.get();
  }

  /** Resets the state for a new AOF. Pass null if that AOF has no manifest. */
  synchronized void reset(@Nullable Manifest manifest) {
    misread.set(manifest == null ? Manifest.NOT_MISREAD : manifest.misread());
    newestSegment = 0;
    onDisk = manifest;
    bytesOnDisk = manifest == null ? 0 : manifest.format().length();
    warnsOfUnlisted = false;
  }

  /**
   * Call before the journal writes to a segment. If stock Redis would then load wrong data, this
   * method appends a line to the manifest that makes Redis refuse to start. No line is appended
   * twice.
   */
  public synchronized void raiseFor(long segment) throws IOException {
    newestSegment = segment;
    try {
      appendMissing(Manifest.fileName(logName));
    } catch (NoSuchFileException deleted) {
      // Another program has deleted the manifest. write() adds the missing lines when it recreates
      // the file.
    }
  }

  /**
   * Replaces the manifest file. If the AOF is still unsafe for stock Redis, the new file includes
   * the lines that make Redis refuse it.
   */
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
