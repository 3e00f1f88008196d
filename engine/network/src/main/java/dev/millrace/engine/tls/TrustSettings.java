package dev.millrace.engine.tls;

import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Set;

/**
 * The uses for which {@code openssl x509 -addtrust} and {@code -addreject} have marked a {@code
 * TRUSTED CERTIFICATE}. Each is an object identifier in hexadecimal DER.
 */
record TrustSettings(Set<String> trusted, Set<String> rejected) {
  static final TrustSettings NONE = new TrustSettings(Set.of(), Set.of());

  private static final int REJECTED = 0xa0;
  private static final String ANY_USE = "551d2500";

  /**
   * Parses what follows the certificate in its PEM block.
   *
   * @throws RuntimeException if that is malformed
   */
  static TrustSettings parse(ByteBuffer rest) {
    if (!rest.hasRemaining()) {
      return NONE;
    }
    ByteBuffer fields = Der.next(rest, Der.SEQUENCE);
    return new TrustSettings(uses(fields, Der.SEQUENCE), uses(fields, REJECTED));
  }

  private static Set<String> uses(ByteBuffer fields, int tag) {
    Set<String> uses = new HashSet<>();
    if (fields.hasRemaining() && (fields.get(fields.position()) & 0xff) == tag) {
      ByteBuffer list = Der.next(fields, tag);
      while (list.hasRemaining()) {
        uses.add(HexFormat.of().formatHex(Der.bytes(list, Der.OBJECT)));
      }
    }
    return uses;
  }

  /** Whether the certificate ends a chain, even if it is not a root or has another key usage. */
  boolean trusts(Purpose purpose) {
    return names(trusted, purpose);
  }

  boolean rejects(Purpose purpose) {
    return names(rejected, purpose) || (!trusted.isEmpty() && !trusts(purpose));
  }

  private static boolean names(Set<String> uses, Purpose purpose) {
    return uses.contains(ANY_USE)
        || uses.contains(purpose == Purpose.CLIENT ? "2b06010505070302" : "2b06010505070301");
  }
}
