package dev.millrace.engine.acl;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Set;

/** Password hashing; plaintext passwords are never stored. Stateless and thread-safe. */
public final class Passwords {
  private static final int HASH_LENGTH = 64;

  private Passwords() {}

  /** The hash as {@code ACL LIST} shows it. */
  public static String hash(byte[] password) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(password));
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  static String hash(String password) {
    return hash(password.getBytes(StandardCharsets.ISO_8859_1));
  }

  /** Whether the text is a well-formed password hash. */
  static boolean isHash(String text) {
    return text.length() == HASH_LENGTH
        && text.chars().allMatch(c -> (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'));
  }

  /**
   * Whether the password matches one of the hashes. Compares against all of them in constant time.
   */
  static boolean matches(Set<String> hashes, byte[] password) {
    byte[] given = hash(password).getBytes(StandardCharsets.US_ASCII);
    boolean matches = false;
    for (String each : hashes) {
      matches |= MessageDigest.isEqual(given, each.getBytes(StandardCharsets.US_ASCII));
    }
    return matches;
  }
}
