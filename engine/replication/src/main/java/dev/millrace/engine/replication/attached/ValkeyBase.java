package dev.millrace.engine.replication.attached;

import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.transfer.BaseConversion;
import dev.millrace.aof.zstd.FrameEncoder;
import dev.millrace.engine.snapshot.ValkeyRdb;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import org.jspecify.annotations.Nullable;

/**
 * Converts an RDB for a replica that runs Valkey 9 or later. Valkey cannot read Redis's encoding of
 * hashes with expiring fields. A first pass over the file finds whether it has any, and its length
 * after the conversion.
 *
 * <p>Owned by: the thread that has the transfer's turn.
 */
final class ValkeyBase implements BaseConversion {
  private static final long MEASURE_STEP_BYTES = 1 << 20;

  private final SegmentFile file;
  private final ValkeyRdb measured;
  private @Nullable ValkeyRdb converted;
  private ByteBuffer output = ByteBuffer.allocate(0);

  ValkeyBase(SegmentFile file) {
    this.file = file;
    this.measured = new ValkeyRdb(new Reader());
  }

  @Override
  public boolean measureStep() throws IOException {
    return measured.measure(MEASURE_STEP_BYTES);
  }

  @Override
  public boolean isConverted() {
    return bytes() != ValkeyRdb.UNCHANGED;
  }

  @Override
  public long bytes() {
    return measured.convertedBytes();
  }

  @Override
  public @Nullable ByteBuffer convertStep() throws IOException {
    if (converted == null) {
      converted = new ValkeyRdb(new Reader());
      output = ByteBuffer.allocate(FrameEncoder.PLAIN_BYTES_MAX);
    }
    converted.convert(file::read, output.clear());
    return output.flip().hasRemaining() ? output : null;
  }

  @Override
  public void close() {
    measured.close();
    if (converted != null) {
      converted.close();
    }
  }

  /** Reads the RDB from its start. Each reader tracks its own file position. */
  private final class Reader implements ReadableByteChannel {
    private long position;

    @Override
    public int read(ByteBuffer into) throws IOException {
      int read = file.read(into, position);
      position += Math.max(0, read);
      return read;
    }

    @Override
    public boolean isOpen() {
      return true;
    }

    @Override
    public void close() {
      // The transfer owns the file.
    }
  }
}
