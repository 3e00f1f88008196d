package dev.millrace.tools.backup.target;

import dev.millrace.aof.resync.BaseIdentity;
import dev.millrace.aof.resync.BaseMismatchException;
import dev.millrace.aof.resync.BasePart;
import dev.millrace.tools.bucket.BaseUpload;
import java.io.IOException;
import java.io.OutputStream;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The partially uploaded base snapshot of a backup in a bucket. The upload survives a broken
 * connection to the master. It has no local file, so it does not survive a restart of this process.
 *
 * <p>Owned by: one thread at a time.
 */
final class PartialUpload {
  /** Passes a snapshot's bytes to an upload, and tracks their count and checksum. */
  private static final class Sink extends OutputStream {
    private final BaseUpload upload;
    private final BaseIdentity base;
    private final CRC32C crc = new CRC32C();
    private long position;
    private boolean isWriting;

    Sink(BaseUpload upload, BaseIdentity base) {
      this.upload = upload;
      this.base = base;
    }

    @Override
    public void write(int octet) throws IOException {
      write(new byte[] {(byte) octet}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      // If the write throws, we do not know which bytes were uploaded. isWriting then stays true,
      // which makes receive() discard the upload.
      isWriting = true;
      upload.write(bytes, offset, length);
      isWriting = false;
      crc.update(bytes, offset, length);
      position += length;
    }
  }

  private final Consumer<BaseUpload> discard;
  private @Nullable Sink held;

  /**
   * Creates an instance that holds no upload yet.
   *
   * @param discard called with an abandoned upload after it is closed, to delete its objects
   */
  PartialUpload(Consumer<BaseUpload> discard) {
    this.discard = discard;
  }

  @Nullable BasePart heldPart() {
    return held == null ? null : new BasePart(held.base, held.position);
  }

  /**
   * Receives the rest of a base snapshot, and verifies the whole snapshot.
   *
   * @param start the position in the snapshot at which this transfer starts
   * @param fresh creates a new upload if the transfer starts from the beginning
   * @return the upload. All bytes are written to it, but the caller must still finish it
   */
  BaseUpload receive(NewBase.Dataset dataset, BasePart start, Supplier<BaseUpload> fresh)
      throws IOException {
    if (!start.isResumed()) {
      drop();
      held = new Sink(fresh.get(), start.base());
    }
    Sink sink = held;
    if (sink == null || !start.equals(heldPart())) {
      throw new IOException("the partial base that the master resumes is no longer held");
    }
    try {
      dataset.writeTo(sink);
      sink.base.require(sink.position, sink.crc);
    } catch (IOException e) {
      if (sink.isWriting || e instanceof BaseMismatchException) {
        drop();
      }
      throw e;
    }
    held = null;
    return sink.upload;
  }

  void drop() {
    Sink sink = held;
    held = null;
    if (sink != null) {
      sink.upload.close();
      discard.accept(sink.upload);
    }
  }
}
