package dev.millrace.engine.snapshot;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.Channels;
import java.nio.channels.ReadableByteChannel;
import java.nio.charset.StandardCharsets;

/**
 * Converts an RDB written by Millrace to the format of Valkey 9, streaming and in constant memory.
 * Only the file signature and the encoding of hashes with expiring fields differ. Everything else
 * is copied.
 *
 * <pre>
 * Redis 7.4  24 key  earliest time  count { time - earliest + 1, or 0   field  value }*
 * Valkey 9   22 key                 count { field  value   time, or -1 }*
 * </pre>
 *
 * <p>Owned by: one thread.
 */
public final class ValkeyRdb {
  /** Returned by {@link #convertedBytes} for a file that is sent unconverted. */
  public static final long UNCHANGED = -1;

  private static final int BUFFER_BYTES = 128 << 10;
  private static final int EXPIRING_HASH = 24;
  private static final int VALKEY_EXPIRING_HASH = 22;
  private static final String WHAT = "a base";
  private static final byte[] NOTHING = {};
  private static final byte[] SIGNATURE = ascii("REDIS%04d".formatted(RdbFormat.VERSION_WRITTEN));
  private static final byte[] VALKEY_SIGNATURE =
      ascii("VALKEY%03d".formatted(RdbFormat.VERSION_VALKEY));

  /** Receives the edits that convert the file, in file order. Each edit replaces one byte range. */
  private interface Edits {
    void replace(long from, long to, byte[] bytes) throws IOException;
  }

  private final RdbInput in;
  private final Edits edits;
  private boolean hasExpiringFields;

  private ValkeyRdb(RdbInput in, Edits edits) {
    this.in = in;
    this.edits = edits;
  }

  /**
   * The length of the converted file, or {@link #UNCHANGED} if conversion is unnecessary or
   * impossible.
   */
  public static long convertedBytes(ReadableByteChannel file) throws IOException {
    long[] growth = {0};
    try (RdbInput in = new RdbInput(file, BUFFER_BYTES, true)) {
      ValkeyRdb walk =
          new ValkeyRdb(in, (from, to, bytes) -> growth[0] += bytes.length - (to - from));
      return walk.run() && walk.hasExpiringFields ? in.offset() + growth[0] : UNCHANGED;
    }
  }

  /**
   * Converts an RDB file to Valkey's format. Call only if {@link #convertedBytes} did not return
   * {@link #UNCHANGED} for this file.
   *
   * @param file the channel used to parse the file
   * @param copySource a second channel on the same file, used to copy the unchanged bytes
   */
  public static void convert(
      ReadableByteChannel file, ReadableByteChannel copySource, OutputStream out)
      throws IOException {
    try (RdbInput in = new RdbInput(file, BUFFER_BYTES, true)) {
      Copy copy =
          new Copy(new BufferedInputStream(Channels.newInputStream(copySource), BUFFER_BYTES), out);
      if (!new ValkeyRdb(in, copy).run()) {
        throw new IOException("the base cannot be converted for Valkey");
      }
      copy.copyUpTo(in.offset() - Long.BYTES);
      out.write(littleEndian(copy.crc));
    }
  }

  /**
   * Parses the file and reports the edits needed. Returns false if the file contains data that
   * Millrace never writes or that Valkey does not support.
   */
  private boolean run() throws IOException {
    for (byte expected : SIGNATURE) {
      if (in.readByte(WHAT) != expected) {
        return false;
      }
    }
    edits.replace(0, SIGNATURE.length, VALKEY_SIGNATURE);
    while (true) {
      int opcode = in.readByte(WHAT);
      switch (opcode) {
        case RdbFormat.OPCODE_EOF -> {
          verifyChecksum();
          return true;
        }
        case RdbFormat.OPCODE_AUX -> {
          in.skipString(WHAT);
          in.skipString(WHAT);
        }
        case RdbFormat.OPCODE_RESIZE_DATABASE -> {
          in.skipLength(WHAT);
          in.skipLength(WHAT);
        }
        case RdbFormat.OPCODE_SELECT_DATABASE, RdbFormat.OPCODE_IDLE -> in.skipLength(WHAT);
        case RdbFormat.OPCODE_EXPIRY_MILLIS -> in.skip(Long.BYTES, WHAT);
        case RdbFormat.OPCODE_FREQUENCY -> in.skip(1, WHAT);
        case RdbFormat.OPCODE_FUNCTION -> in.skipString(WHAT);
        case EXPIRING_HASH -> expiringHash();
        default -> {
          if (RdbFormat.typeName(opcode).equals("unknown")) {
            return false;
          }
          in.skipString(WHAT);
          if (!SkippedValue.skip(opcode, in)) {
            return false;
          }
        }
      }
    }
  }

  private void expiringHash() throws IOException {
    hasExpiringFields = true;
    edits.replace(in.offset() - 1, in.offset(), new byte[] {VALKEY_EXPIRING_HASH});
    in.skipString(WHAT);
    long earliest = in.readLong(WHAT);
    edits.replace(in.offset() - Long.BYTES, in.offset(), NOTHING);
    for (long left = in.readLength(WHAT); left > 0; left--) {
      long start = in.offset();
      long distance = in.readLength(WHAT);
      edits.replace(start, in.offset(), NOTHING);
      in.skipString(WHAT);
      in.skipString(WHAT);
      edits.replace(
          in.offset(), in.offset(), littleEndian(distance == 0 ? -1 : earliest + distance - 1));
    }
  }

  /**
   * Verifies the original checksum, so that conversion does not give a corrupt file a valid one.
   */
  private void verifyChecksum() throws IOException {
    long computed = in.crc();
    long stored = in.readLong(WHAT);
    if (stored != 0 && stored != computed) {
      throw new RdbFormatException("RDB CRC error", in.offset() - Long.BYTES);
    }
  }

  private static byte[] littleEndian(long value) {
    return ByteBuffer.allocate(Long.BYTES).order(ByteOrder.LITTLE_ENDIAN).putLong(value).array();
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  /** Copies the file, applies the edits, and computes the checksum of the result. */
  private static final class Copy implements Edits {
    private final InputStream source;
    private final OutputStream out;
    private final byte[] piece = new byte[BUFFER_BYTES];
    private long position;
    private long crc = Crc64.EMPTY;

    Copy(InputStream source, OutputStream out) {
      this.source = source;
      this.out = out;
    }

    @Override
    public void replace(long from, long to, byte[] bytes) throws IOException {
      copyUpTo(from);
      source.skipNBytes(to - from);
      position = to;
      write(bytes, bytes.length);
    }

    void copyUpTo(long end) throws IOException {
      while (position < end) {
        int read = source.read(piece, 0, (int) Math.min(piece.length, end - position));
        if (read < 0) {
          throw new EOFException("the base ends at byte " + position);
        }
        write(piece, read);
        position += read;
      }
    }

    private void write(byte[] bytes, int length) throws IOException {
      crc = Crc64.update(crc, bytes, 0, length);
      out.write(bytes, 0, length);
    }
  }
}
