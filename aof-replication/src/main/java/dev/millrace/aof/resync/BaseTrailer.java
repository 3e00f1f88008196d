package dev.millrace.aof.resync;

import java.nio.ByteBuffer;

/**
 * The length and checksum that follow a base with a provisional {@link BaseIdentity}. A resumed
 * transfer keeps that identity and this format, even if the base is complete by then.
 *
 * <pre>
 * replica: REPLCONF capa resume-base capa base-trailer
 * master:  +BASE ‹id›-‹offset›-‹estimate›-‹crc32c›-head:‹position›
 * master:  +PLAIN or +ZSTD
 * master:  $EOF:‹mark›
 * master:  ‹the base› ‹length, 8 bytes› ‹crc32c, 4 bytes› ‹mark›      big-endian
 * </pre>
 *
 * <p>An instance holds what the receiver of one transfer knows. Thread-safe.
 */
public final class BaseTrailer {
  public static final String CAPABILITY = "base-trailer";
  public static final String PLAIN = "+PLAIN";
  public static final String COMPRESSED = "+ZSTD";

  private static final int BYTES = Long.BYTES + Integer.BYTES;

  private final BaseIdentity announced;
  private volatile BaseIdentity known;

  public BaseTrailer(BaseIdentity announced) {
    this.announced = announced;
    this.known = announced;
  }

  public static byte[] encode(long bytes, int crc32c) {
    return ByteBuffer.allocate(BYTES).putLong(bytes).putInt(crc32c).array();
  }

  /** The length of the trailer; 0 if the announcement already had the length and checksum. */
  public int bytes() {
    return announced.isProvisional() ? BYTES : 0;
  }

  /** Takes the {@link #bytes} bytes that followed the base. */
  public void accept(ByteBuffer trailer) {
    if (announced.isProvisional()) {
      known =
          new BaseIdentity(announced.id(), announced.offset(), trailer.getLong(), trailer.getInt());
    }
  }

  /** The length and checksum that the base must have. Call once all of it has been read. */
  public BaseIdentity whole() throws BaseMismatchException {
    if (known.isProvisional()) {
      throw new BaseMismatchException("the master sent no length and checksum after its base");
    }
    return known;
  }
}
