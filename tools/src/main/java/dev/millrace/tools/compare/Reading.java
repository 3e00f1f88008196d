package dev.millrace.tools.compare;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What one server holds at a key: its type, its expiry, and a 64-bit digest of each {@link Aspect}.
 * A digest is a sum over elements, so it depends neither on their order nor on the parts in which
 * they were read.
 *
 * <p>Owned by: one thread.
 */
final class Reading {
  static final String MISSING = "none";
  static final long NO_EXPIRY = -1;

  private static final ThreadLocal<MessageDigest> SHA = ThreadLocal.withInitial(Reading::newDigest);

  final String key;
  final Map<Aspect, Long> digests = new EnumMap<>(Aspect.class);

  /** The reply to TYPE; empty if that has failed. */
  String type = "";

  long expiryMillis = NO_EXPIRY;

  /** The uncertainty of an expiry that was computed from a TTL. */
  long expiryErrorMillis;

  /** Whether the server replicates TTLs, which begin on a replica when they arrive there. */
  boolean replicatesTtls;

  /** Why the key could not be read completely. */
  @Nullable String failure;

  Reading(String key) {
    this.key = key;
  }

  /** Adds an element. Where order matters, one of its parts is its position. */
  void add(Aspect aspect, Object... parts) {
    digests.merge(aspect, hash(parts), Long::sum);
  }

  boolean isMissing() {
    return type.equals(MISSING);
  }

  boolean expiresWith(Reading other) {
    return Math.abs(expiryMillis - other.expiryMillis)
            <= Math.max(expiryErrorMillis, other.expiryErrorMillis)
        && (expiryMillis < 0) == (other.expiryMillis < 0);
  }

  /** How much later the copy expires, if this server's replication explains that; otherwise 0. */
  long explainedDelayMillis(Reading copy) {
    return replicatesTtls && expiryMillis >= 0 ? Math.max(0, copy.expiryMillis - expiryMillis) : 0;
  }

  boolean isSameAs(Reading other) {
    return type.equals(other.type)
        && expiresWith(other)
        && digests.equals(other.digests)
        && Objects.equals(failure, other.failure);
  }

  static long hash(Object... parts) {
    MessageDigest sha = SHA.get();
    for (Object part : parts) {
      byte[] bytes = part.toString().getBytes(ISO_8859_1);
      sha.update(ByteBuffer.allocate(Integer.BYTES).putInt(bytes.length).array());
      sha.update(bytes);
    }
    return ByteBuffer.wrap(sha.digest()).getLong();
  }

  static MessageDigest newDigest() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }
}
