package dev.millrace.engine.snapshot;

import dev.millrace.aof.zstd.Envelope;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Constants of the RDB format, based on Redis's published description.
 *
 * <pre>
 * "REDIS" version(4 digits) or "VALKEY" version(3 digits)
 * { opcode ... | expiry? idle-or-frequency? type key value }*  EOF crc64
 *
 * length, first byte   00nnnnnn                 6 bits
 *                      01nnnnnn nnnnnnnn        14 bits
 *                      10000000 + 4 bytes       32 bits, big-endian
 *                      10000001 + 8 bytes       64 bits, big-endian
 * string               length bytes
 *                      11000000 + 1 byte        a number written as text, little-endian, signed
 *                      11000001 + 2 bytes
 *                      11000010 + 4 bytes
 *                      11000011 length(compressed) length(plain) LZF bytes
 * </pre>
 *
 * Numbers other than lengths are little-endian. The checksum (from version 5 on) covers everything
 * before it; a value of zero means that none was computed.
 */
public final class RdbFormat {
  /**
   * The RDB version that Millrace writes. It is the version of Redis 7.0, which every later server
   * can read.
   */
  public static final int VERSION_WRITTEN = 10;

  /**
   * The RDB version of Redis 8.12, the newest for which all value types are recognized. Newer files
   * can be read if they contain only known types.
   */
  public static final int VERSION_NEWEST = 17;

  /**
   * The RDB version of Valkey 9.0, the first that is specific to Valkey. Later Valkey versions may
   * have unknown value types. These files begin with VALKEY and three digits.
   */
  public static final int VERSION_VALKEY = 80;

  /**
   * Redis and Valkey use the same RDB type numbers for different types. This offset is added to the
   * Valkey-specific numbers to tell them apart.
   */
  public static final int VALKEY_TYPE_OFFSET = 0x100;

  private static final int TYPE_VALKEY_FIRST = 22;

  /** The number of leading bytes needed to detect an RDB; see {@link #isMagic}. */
  public static final int MAGIC_BYTES = 5;

  /** Length of the magic plus the version, for both Redis and Valkey. */
  static final int HEADER_BYTES = 9;

  static final String MAGIC = "REDIS";
  static final String VALKEY_MAGIC = "VALKEY";

  static final int VERSION_WITH_CHECKSUM = 5;

  /**
   * The name of the aux field that holds Millrace-specific metadata for the preceding value. The
   * name must stay 14 bytes long, because {@link ChannelSink} packs the opcode, the name length and
   * the name into two longs.
   */
  static final String AUX_ANNOTATION = "millrace-value";

  /** Redis only: BLESS protects the next key from eviction. No data follows. */
  static final int OPCODE_BLESSED = 241;

  static final int OPCODE_HASH_TEMPLATE = 242;

  /** Redis only; Valkey uses this number for {@link #OPCODE_SLOT_IMPORT}. */
  static final int OPCODE_KEY_METADATA = 243;

  /** Valkey only; Redis uses this number for {@link #OPCODE_KEY_METADATA}. */
  static final int OPCODE_SLOT_IMPORT = 243;

  static final int OPCODE_SLOT_INFO = 244;
  static final int OPCODE_FUNCTION = 245;
  static final int OPCODE_FUNCTION_PRE_RELEASE = 246;
  static final int OPCODE_MODULE_AUX = 247;
  static final int OPCODE_IDLE = 248;
  static final int OPCODE_FREQUENCY = 249;
  static final int OPCODE_AUX = 250;
  static final int OPCODE_RESIZE_DATABASE = 251;
  static final int OPCODE_EXPIRY_MILLIS = 252;
  static final int OPCODE_EXPIRY_SECONDS = 253;
  static final int OPCODE_SELECT_DATABASE = 254;
  static final int OPCODE_EOF = 255;

  static final int MODULE_EOF = 0;
  static final int MODULE_SIGNED = 1;
  static final int MODULE_UNSIGNED = 2;
  static final int MODULE_FLOAT = 3;
  static final int MODULE_DOUBLE = 4;
  static final int MODULE_STRING = 5;

  static final int LENGTH_14_BITS = 0x40;
  static final int LENGTH_32_BITS = 0x80;
  static final int LENGTH_64_BITS = 0x81;
  static final int ENCODED_INT8 = 0xc0;
  static final int ENCODED_INT16 = 0xc1;
  static final int ENCODED_INT32 = 0xc2;
  static final int ENCODED_LZF = 0xc3;

  /** The value type of a string. */
  public static final int TYPE_STRING = 0;

  public static final int TYPE_HASH = 4;

  // The codes of the AbsentTypes.
  static final int TYPE_ARRAY = 28;
  static final int TYPE_BITMAP = 33;
  static final int TYPE_EXPIRING_SET_PACKED = 34;
  static final int TYPE_EXPIRING_SET = 35;
  static final int TYPE_PATH_HASH = VALKEY_TYPE_OFFSET + 23;

  private RdbFormat() {}

  /** Whether these {@link #MAGIC_BYTES} bytes are the start of an RDB. */
  public static boolean isMagic(ByteBuffer first) {
    String begin = StandardCharsets.ISO_8859_1.decode(first).toString();
    return begin.startsWith(Envelope.MAGIC)
        || begin.equals(MAGIC)
        || begin.equals(VALKEY_MAGIC.substring(0, MAGIC_BYTES));
  }

  static boolean isValkey(int version) {
    return version >= VERSION_VALKEY;
  }

  /** Converts a type byte to a value type code, taking the RDB version into account. */
  static int type(int octet, int version) {
    return isValkey(version) && octet >= TYPE_VALKEY_FIRST ? VALKEY_TYPE_OFFSET + octet : octet;
  }

  /** A readable name for a value type code, or {@code "unknown"}. */
  public static String typeName(int type) {
    return switch (type) {
      case TYPE_STRING -> "string";
      case 1 -> "list";
      case 2 -> "set";
      case 3 -> "sorted set with text scores";
      case 4 -> "hash";
      case 5 -> "sorted set";
      case 6 -> "module value, pre-release format";
      case 7 -> "module value";
      case 9 -> "hash as zipmap";
      case 10 -> "list as ziplist";
      case 11 -> "set as intset";
      case 12 -> "sorted set as ziplist";
      case 13 -> "hash as ziplist";
      case 14 -> "list as quicklist of ziplists";
      case 15 -> "stream";
      case 16 -> "hash as listpack";
      case 17 -> "sorted set as listpack";
      case 18 -> "list as quicklist of listpacks";
      case 19 -> "stream, second format";
      case 20 -> "set as listpack";
      case 21 -> "stream, third format";
      case 22, 23 -> "hash with field expiry, pre-release format";
      case 24 -> "hash with field expiry";
      case 25 -> "hash with field expiry as listpack";
      case 26 -> "stream, fourth format";
      case 27 -> "stream, fifth format";
      case TYPE_ARRAY -> "sparse array";
      case 29, 30 -> "templated hash as listpack";
      case 31, 32 -> "templated hash";
      case VALKEY_TYPE_OFFSET + 22 -> "hash with field expiry, Valkey format";
      default -> {
        AbsentType absent = AbsentType.of(type);
        yield absent == null ? "unknown" : absent.label;
      }
    };
  }
}
