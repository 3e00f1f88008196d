package dev.millrace.engine.tls;

import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.HexFormat;

/**
 * Minimal DER support for private keys that Java cannot read. Wraps legacy keys in PKCS#8, and
 * parses the structure of encrypted keys.
 *
 * <pre>
 *   PKCS#8:  SEQUENCE { INTEGER 0, SEQUENCE { algorithm, parameters }, OCTET STRING { the key } }
 * </pre>
 */
final class Der {
  static final int SEQUENCE = 0x30;
  static final int OCTET_STRING = 0x04;
  static final int OBJECT = 0x06;
  static final int INTEGER = 0x02;
  private static final int PARAMETERS = 0xa0;
  private static final byte[] VERSION = hex("020100");
  private static final byte[] RSA = hex("06092a864886f70d0101010500");
  private static final byte[] EC = hex("06072a8648ce3d0201");

  private Der() {}

  private static byte[] hex(String digits) {
    return HexFormat.of().parseHex(digits);
  }

  /** Wraps a PKCS#1 RSA key in PKCS#8. */
  static byte[] rsaToPkcs8(byte[] key) {
    return element(SEQUENCE, VERSION, element(SEQUENCE, RSA), element(OCTET_STRING, key));
  }

  /**
   * Converts an elliptic curve private key from the SEC 1 format to PKCS#8. The curve's name is
   * copied from the key into the PKCS#8 header.
   *
   * @throws RuntimeException if the input is not such a key
   */
  static byte[] ecToPkcs8(byte[] key) {
    ByteBuffer inside = next(ByteBuffer.wrap(key), SEQUENCE);
    while (inside.hasRemaining()) {
      int tag = inside.get() & 0xff;
      byte[] value = new byte[length(inside)];
      inside.get(value);
      if (tag == PARAMETERS) {
        return element(SEQUENCE, VERSION, element(SEQUENCE, EC, value), element(OCTET_STRING, key));
      }
    }
    throw new IllegalArgumentException("the EC key does not name its curve");
  }

  /**
   * Returns the next element's content and advances past it.
   *
   * @throws RuntimeException if the element has a different tag
   */
  static ByteBuffer next(ByteBuffer at, int tag) {
    if ((at.get() & 0xff) != tag) {
      throw new IllegalArgumentException("not a private key");
    }
    int length = length(at);
    ByteBuffer inside = at.slice(at.position(), length);
    at.position(at.position() + length);
    return inside;
  }

  /** Like {@link #next}, but returns a byte array. */
  static byte[] bytes(ByteBuffer at, int tag) {
    ByteBuffer inside = next(at, tag);
    byte[] bytes = new byte[inside.remaining()];
    inside.get(bytes);
    return bytes;
  }

  /** Reads an INTEGER that fits in an int. */
  static int integer(ByteBuffer at) {
    return new BigInteger(bytes(at, INTEGER)).intValueExact();
  }

  private static int length(ByteBuffer at) {
    int first = at.get() & 0xff;
    if (first < 0x80) {
      return first;
    }
    int length = 0;
    for (int i = first & 0x7f; i > 0; i--) {
      length = length << 8 | (at.get() & 0xff);
    }
    return length;
  }

  private static byte[] element(int tag, byte[]... parts) {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    for (byte[] part : parts) {
      content.writeBytes(part);
    }
    int length = content.size();
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(tag);
    if (length < 0x80) {
      out.write(length);
    } else {
      out.write(0x82);
      out.write(length >> 8);
      out.write(length);
    }
    out.writeBytes(content.toByteArray());
    return out.toByteArray();
  }
}
