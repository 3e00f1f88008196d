package dev.millrace.tools.backup;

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
 * The one base that is on its way into a bucket. Its upload stays open while the connection to the
 * master is broken, and needs no local file; so it ends with this process.
 *
 * <p>Owned by: one thread at a time.
 */
final class PartialUpload {
  /** An upload, and how much of which base it has been given. */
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
      // Stays set if the upload fails, which then lacks an unknown part.
      isWriting = true;
      upload.write(bytes, offset, length);
      isWriting = false;
      crc.update(bytes, offset, length);
      position += length;
    }
  }

  private final Consumer<BaseUpload> discard;
  private @Nullable Sink held;

  /** Holds nothing yet; {@code discard} deletes the objects of a closed upload. */
  PartialUpload(Consumer<BaseUpload> discard) {
    this.discard = discard;
  }

  @Nullable BasePart heldPart() {
    return held == null ? null : new BasePart(held.base, held.position);
  }

  /**
   * Receives what is missing of a base, and verifies the whole.
   *
   * @param start as the master has announced it
   * @param fresh begins an upload
   * @return the upload that has been given all of it, which is the caller's to finish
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
