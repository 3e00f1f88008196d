package dev.millrace.engine.replication.forecast;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.files.WholeFile;
import dev.millrace.engine.admin.OffExecutor;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link WriteHistory} across restarts, in a file next to the AOF directory. The AOF's
 * own write times cannot serve, because they are deleted with their segments.
 *
 * <pre>
 * "millrace-writes 1\n" | Unix ms of the history's end (8) | WriteHistory.encode | CRC-32C (4)
 * </pre>
 *
 * <p>Owned by: executor thread. {@link #read} runs before the executor starts, and {@link #close}
 * after it has stopped.
 */
public final class WriteHistoryFile {
  private static final Logger LOG = LoggerFactory.getLogger(WriteHistoryFile.class);
  private static final byte[] HEADER = "millrace-writes 1\n".getBytes(StandardCharsets.US_ASCII);
  private static final int BYTES_MAX = 128 << 10;

  // A crash forgets little of a burst, and a server that only sends PINGs rarely writes the file.
  private static final long BUSY_BYTES = 1 << 20;
  private static final long BUSY_MILLIS = 10_000;
  private static final long CALM_MILLIS = 600_000;

  private final Path file;
  private final OffExecutor thread;

  private long savedBytes;
  private long triedMillis;
  private boolean isWriting;
  private boolean isFailing;

  // Guarded by this.
  private boolean isClosed;

  public WriteHistoryFile(Path logDirectory, OffExecutor thread) {
    this.file = logDirectory.resolveSibling(logDirectory.getFileName() + ".writes");
    this.thread = thread;
  }

  /** Returns the saved history, or an empty one if there is none that can be used. Does I/O. */
  WriteHistory read(long nowMillis, long wallMillis) {
    triedMillis = nowMillis;
    if (Files.exists(file)) {
      try (InputStream in = Files.newInputStream(file)) {
        ByteBuffer content = verified(in.readNBytes(BYTES_MAX));
        long downMillis = Math.max(0, wallMillis - content.getLong());
        if (downMillis < WriteHistory.WEEK_MILLIS) {
          return WriteHistory.decode(content, nowMillis - downMillis);
        }
      } catch (IOException | IllegalArgumentException e) {
        LOG.warn(
            "Ignoring {}, so the forecast of the covered outage lacks the writes before this start: {}",
            file,
            FileErrors.of(e));
      }
    }
    return new WriteHistory(nowMillis);
  }

  private static ByteBuffer verified(byte[] bytes) throws IOException {
    int end = bytes.length - Integer.BYTES;
    if (end < HEADER.length + Long.BYTES
        || !Arrays.equals(bytes, 0, HEADER.length, HEADER, 0, HEADER.length)
        || ByteBuffer.wrap(bytes).getInt(end) != checksum(bytes, end)) {
      throw new IOException("it is corrupt, or of an unknown format");
    }
    return ByteBuffer.wrap(bytes, HEADER.length, end - HEADER.length);
  }

  private static int checksum(byte[] bytes, int length) {
    CRC32C checksum = new CRC32C();
    checksum.update(bytes, 0, length);
    return (int) checksum.getValue();
  }

  /** Saves the history in the background, if that is due. It must end at {@code wallMillis}. */
  void update(WriteSampler writes, long wallMillis) {
    long nowMillis = writes.history().endMillis();
    long recorded = writes.recordedBytes();
    long pauseMillis = recorded - savedBytes >= BUSY_BYTES ? BUSY_MILLIS : CALM_MILLIS;
    if (isWriting || recorded == savedBytes || nowMillis - triedMillis < pauseMillis) {
      return;
    }
    isWriting = true;
    triedMillis = nowMillis;
    byte[] history = writes.history().encode();
    thread.run(
        () -> {
          write(history, wallMillis, false);
          return history;
        },
        (_, failure) -> {
          isWriting = false;
          if (failure == null) {
            savedBytes = recorded;
          }
          report(failure);
        });
  }

  /** Saves what is unsaved, on the calling thread. */
  void close(WriteSampler writes, long wallMillis) {
    if (writes.recordedBytes() != savedBytes) {
      try {
        write(writes.history().encode(), wallMillis, true);
      } catch (IOException e) {
        report(e);
      }
    }
  }

  /** A write that is still queued must not replace the last one. */
  private synchronized void write(byte[] history, long wallMillis, boolean isLast)
      throws IOException {
    if (isClosed) {
      return;
    }
    isClosed = isLast;
    ByteBuffer out =
        ByteBuffer.allocate(HEADER.length + Long.BYTES + history.length + Integer.BYTES);
    out.put(HEADER).putLong(wallMillis).put(history);
    out.putInt(checksum(out.array(), out.position()));
    WholeFile.write(file, file.resolveSibling(file.getFileName() + ".tmp"), out.array());
  }

  private void report(@Nullable Exception failure) {
    if (failure != null && !isFailing) {
      LOG.warn(
          "Cannot save the history of writes to {}; after a restart, the forecast of the covered outage would lack the latest writes: {}",
          file,
          FileErrors.of(failure));
    }
    isFailing = failure != null;
  }
}
