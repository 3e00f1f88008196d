package dev.millrace.aof.transfer;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.Pin;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.read.FileExport;
import dev.millrace.aof.read.SegmentPiece;
import dev.millrace.backlog.Check;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the base of a {@link BaseOffer}.
 *
 * <p>Owned by: one thread at a time. The static methods do no I/O, so the executor may call them.
 */
public final class BaseExport implements FileExport {
  private final SegmentedLog log;
  private final BaseInfo base;
  private final int crc32c;
  private final Pin pin;

  // Null until the base is verified.
  private @Nullable SegmentFile file;

  private BaseExport(SegmentedLog log, BaseInfo base, int crc32c, Pin pin) {
    this.log = log;
    this.base = base;
    this.crc32c = crc32c;
    this.pin = pin;
  }

  /** The newest base, if it is after {@code offset} and can be verified; otherwise null. */
  public static @Nullable BaseOffer offerAfter(SegmentedLog log, long offset) {
    List<BaseInfo> bases = log.bases();
    BaseInfo newest = bases.isEmpty() || log.isInMemory() ? null : bases.getFirst();
    return newest != null && newest.offset() > offset && log.checks().checksumOf(newest) != null
        ? new BaseOffer(newest.offset(), newest.bytes())
        : null;
  }

  /** Pins the base at this offset; null if there is none. */
  public static @Nullable BaseExport open(SegmentedLog log, long offset) {
    BaseInfo base =
        log.bases().stream().filter(each -> each.offset() == offset).findAny().orElse(null);
    Integer crc32c = base == null ? null : log.checks().checksumOf(base);
    if (base == null || crc32c == null) {
      return null;
    }
    Pin pin = log.pinForReader(offset);
    return pin == null ? null : new BaseExport(log, base, crc32c, pin);
  }

  BaseOffer offer() {
    return new BaseOffer(base.offset(), base.bytes());
  }

  @Override
  public long verifyStep() throws IOException {
    long read = log.checks().verifyStep(base);
    if (read == 0 && file == null) {
      file = log.checks().openAnnounced(base, crc32c);
    }
    return read;
  }

  @Override
  public long verifyNextStep() {
    return 0;
  }

  @Override
  public int crc32c() {
    return crc32c;
  }

  @Override
  public SegmentPiece content() {
    SegmentFile verified = Check.present(file, "the file of a verified base");
    return new SegmentPiece(verified, 0, base.bytes(), base.offset());
  }

  @Override
  public void requireHeld() throws IOException {
    pin.requireNotRevoked();
  }

  @Override
  public void close() throws IOException {
    pin.close();
    if (file != null) {
      file.close();
    }
  }
}
