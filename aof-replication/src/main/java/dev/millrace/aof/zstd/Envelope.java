package dev.millrace.aof.zstd;

import java.io.IOException;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * The 7-byte compression header that Valkey 9.2 puts before a compressed RDB or replication stream.
 * The header is followed by zstd frames: one for an RDB, any number for a stream.
 *
 * <pre>
 *   'V' 'C' 'S' | version: 1 | codec: 1 LZ4, 2 zstd | 0 | content: 1 RDB, 2 stream
 * </pre>
 */
public enum Envelope {
  RDB(1, "the RDB", "rdbcompression"),
  STREAM(2, "the replication stream", "repl-compression");

  /**
   * The first bytes of the header. An uncompressed RDB or replication stream never starts with
   * them.
   */
  public static final String MAGIC = "VCS";

  static final int BYTES = 7;

  private static final byte VERSION = 1;
  private static final byte LZ4 = 1;
  private static final byte ZSTD = 2;

  private final byte content;
  private final String subject;
  private final String directive;

  Envelope(int content, String subject, String directive) {
    this.content = (byte) content;
    this.subject = subject;
    this.directive = directive;
  }

  /** Returns the encoded header, with zstd as the codec. */
  public byte[] bytes() {
    return bytes(ZSTD);
  }

  private byte[] bytes(byte codec) {
    return new byte[] {'V', 'C', 'S', VERSION, codec, 0, content};
  }

  /** Returns "the RDB" or "the replication stream", for use in error messages. */
  String subject() {
    return subject;
  }

  /** Throws unless {@code found} is the zstd header for this content type. */
  void require(byte[] found) throws IOException {
    if (Arrays.equals(found, bytes(LZ4))) {
      throw new UndecodableException(
          "%s is compressed with LZ4, which Millrace cannot read: set %s to zstd or no on the server that wrote it"
              .formatted(subject, directive),
          false);
    }
    if (!Arrays.equals(found, bytes())) {
      throw new UndecodableException(
          subject + " has an unknown compression header: " + HexFormat.of().formatHex(found),
          false);
    }
  }
}
