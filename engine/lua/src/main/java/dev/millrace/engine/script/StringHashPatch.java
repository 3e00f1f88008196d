package dev.millrace.engine.script;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/**
 * Makes the Lua library hash every byte of a string, as Redis's copy does. Stock Lua reads every
 * {@code (length >> 5) + 1}th byte, so long strings that are alike collide, and interning them
 * takes quadratic time. The patch changes that shift count in {@code luaS_newlstr} (decision 0020).
 */
enum StringHashPatch {
  /** {@code shr $5, %rcx} */
  X86_64("78d37b1865ec62b70a98f60fa2f4396840079da4098754388191cd207f9a9505", 0x11aba),
  /** {@code lsr x0, x2, #5} */
  ARM64("70b61f50d94a67a71f5b95ce72c5eb815c4d382535554c9b4442f5223b80ec8c", 0x10a12);

  /** Both instructions have the count in the low six bits of a byte. */
  private static final byte SHIFT_BY_63 = 0x3f;

  private final String librarySha256;
  private final int shiftPosition;

  StringHashPatch(String librarySha256, int shiftPosition) {
    this.librarySha256 = librarySha256;
    this.shiftPosition = shiftPosition;
  }

  /** Patches a known build of the library in place. Any other build stays as it is. */
  static void apply(byte[] library) {
    String sha256 = sha256(library);
    for (StringHashPatch patch : values()) {
      if (patch.librarySha256.equals(sha256)) {
        library[patch.shiftPosition] |= SHIFT_BY_63;
      }
    }
  }

  private static String sha256(byte[] bytes) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JVM has SHA-256", e);
    }
  }
}
