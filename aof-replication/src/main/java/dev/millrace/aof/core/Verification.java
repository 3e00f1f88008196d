package dev.millrace.aof.core;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.files.FileStamp;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.zstd.CorruptFrameException;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Verifies one file's checksum incrementally. The file is closed between steps, so that deleting it
 * frees its disk space.
 *
 * <p>Owned by: one thread at a time, never the executor.
 */
public final class Verification {
  // Read the file in chunks that fit the CPU cache. mmap would be slower, because it causes a page
  // fault for each page.
  private static final int READ_BYTES = 256 << 10;

  private final SegmentStore store;
  private final CheckedFile file;
  private final CheckedFile.Content content;
  private final @Nullable FileStamp stamp;
  private final CRC32C crc = new CRC32C();
  private long position;
  private @Nullable String problem;

  public Verification(SegmentStore store, CheckedFile file) throws IOException {
    this.store = store;
    this.file = file;
    this.content = file.content();
    // Record the file's metadata before reading, so that a write during verification is detected
    // later.
    this.stamp = store.stamp(file.fileName());
  }

  public CheckedFile file() {
    return file;
  }

  public CheckedFile.Content content() {
    return content;
  }

  public @Nullable FileStamp stamp() {
    return stamp;
  }

  /**
   * Reads up to {@code bytesMax} more bytes and returns the number read.
   *
   * @throws IOException for a failure unrelated to the file, such as a lack of descriptors
   */
  public long advance(long bytesMax) throws IOException {
    long from = position;
    long end = from + Math.min(bytesMax, content.bytes() - from);
    try (SegmentFile open = file.open(store);
        Arena arena = Arena.ofConfined()) {
      ByteBuffer buffer = arena.allocate(READ_BYTES).asByteBuffer();
      while (position < end && problem == null) {
        int bytes = (int) Math.min(READ_BYTES, end - position);
        read(open, buffer.clear().limit(bytes));
      }
    } catch (NoSuchFileException | AccessDeniedException | CorruptFrameException e) {
      problem = unreadable(e);
    }
    return position - from;
  }

  private void read(SegmentFile open, ByteBuffer buffer) {
    try {
      if (open.readFully(buffer, position)) {
        position += buffer.position();
        crc.update(buffer.flip());
      } else {
        problem = "is truncated";
      }
    } catch (IOException e) {
      problem = unreadable(e);
    }
  }

  private static String unreadable(IOException cause) {
    return cause instanceof CorruptFrameException corrupt
        ? corrupt.problem()
        : "cannot be read (" + FileErrors.cause(cause) + ")";
  }

  public boolean isDone() {
    return problem != null || position == content.bytes();
  }

  /** The checksum of what was read. */
  public int crc32c() {
    return (int) crc.getValue();
  }

  /** The problem found, or null if the file is intact. Valid once {@link #isDone}. */
  public @Nullable String problem() {
    Integer expected = content.crc32c();
    return problem == null && expected != null && expected != crc32c()
        ? "is corrupt (wrong checksum)"
        : problem;
  }
}
