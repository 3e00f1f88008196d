package dev.millrace.tools.bucket;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.aof.format.TimeSpan;
import dev.millrace.aof.zstd.ByteSource;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.function.Consumer;

/**
 * Uploads a base snapshot while it is being received, without a local file. A write blocks while
 * all upload threads are busy, which slows the sender down.
 *
 * <p>Owned by: one thread at a time.
 */
public final class BaseUpload extends OutputStream {
  private static final byte[] NONE = {};

  private final Contents contents;
  private final String stem;
  private final TimeMark taken;
  private final Transfers.Batch uploads;
  private final Progress progress;
  private byte[] buffer = NONE;
  private int buffered;
  private long position;

  /**
   * Starts an upload. The object names begin with the name of the catalog's current writer.
   *
   * @param number a counter that gives each of that writer's snapshots a different name
   */
  public BaseUpload(Contents contents, int number, TimeMark taken, Consumer<String> report) {
    this.contents = contents;
    this.stem = contents.catalog().writer() + "/base-" + taken.offset() + "-" + number;
    this.taken = taken;
    this.uploads = contents.bucket().transfers().new Batch();
    this.progress = new Progress(report);
  }

  @Override
  public void write(int octet) throws IOException {
    write(new byte[] {(byte) octet}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    for (int done = 0, count; done < length; done += count) {
      if (buffered == 0) {
        buffer = new byte[Part.BYTES_MAX];
      }
      count = Math.min(length - done, buffer.length - buffered);
      System.arraycopy(bytes, offset + done, buffer, buffered, count);
      buffered += count;
      if (buffered == buffer.length) {
        startPart();
      }
    }
  }

  private void startPart() throws IOException {
    Part part = Part.of(stem, position, buffered);
    ByteSource bytes = ByteSource.of(buffer);
    position += buffered;
    buffer = NONE;
    buffered = 0;
    uploads.start(() -> {
      long size =
          part.upload(
              contents.bucket(),
              (into, at) -> bytes.readFully(into, at - part.position()),
              List.of());
      contents.objects().put(part.name(), size);
      progress.add(part.length(), megabytes -> "uploaded " + megabytes + " MB of the base");
    });
  }

  /** Blocks until all written bytes are stored in the bucket. */
  public void finish() throws IOException {
    if (buffered > 0 || position == 0) {
      startPart();
    }
    uploads.finish();
  }

  /** Returns the snapshot's catalog entry. Valid after {@link #finish}. */
  public StoredFile file() {
    return new StoredFile(
        stem, taken.offset(), taken.offset(), position, new TimeSpan(taken, taken, true));
  }

  /** Waits for the uploads that have started. */
  @Override
  public void close() {
    buffer = NONE;
    uploads.close();
  }
}
