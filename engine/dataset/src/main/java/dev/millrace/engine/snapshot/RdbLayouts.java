package dev.millrace.engine.snapshot;

import java.nio.charset.StandardCharsets;

/**
 * The field layout of each RDB opcode and value type, in enough detail for {@link RdbScanner} to
 * find the strings. A layout has one character per field:
 *
 * <pre>
 * k        a key                     s        a string
 * n        a length or a number      1, 4, 8  that many bytes
 * (...)    a count, and that many times the fields between the parentheses
 * m        module data, in which an opcode announces each field
 * </pre>
 */
final class RdbLayouts {
  /**
   * The maximum nesting depth of parentheses in a layout. Streams nest the deepest: a stream has
   * consumer groups, a group has consumers, and a consumer has pending entries.
   */
  static final int DEPTH_MAX = 3;

  /** Marks an unknown layout or the end of the RDB. */
  static final byte UNKNOWN = '?';

  private static final int OCTETS = 256;
  private static final String STREAM = "k(ss)nnnnnnnn";
  private static final String PRODUCERS = "nn(s(snn))nn";
  private static final byte[][] REDIS_LAYOUTS = table(RdbFormat.VERSION_NEWEST);
  private static final byte[][] VALKEY_LAYOUTS = table(RdbFormat.VERSION_VALKEY);

  private RdbLayouts() {}

  /**
   * Returns the layout table for Valkey or Redis, indexed by opcode or type byte. Each layout is
   * zero-terminated.
   */
  static byte[][] of(boolean valkey) {
    return valkey ? VALKEY_LAYOUTS : REDIS_LAYOUTS;
  }

  private static byte[][] table(int version) {
    byte[][] layouts = new byte[OCTETS][];
    for (int octet = 0; octet < OCTETS; octet++) {
      String layout =
          octet >= RdbFormat.OPCODE_BLESSED
              ? ofOpcode(octet, RdbFormat.isValkey(version))
              : ofType(RdbFormat.type(octet, version));
      layouts[octet] = layout.concat("\0").getBytes(StandardCharsets.US_ASCII);
    }
    return layouts;
  }

  private static String ofOpcode(int opcode, boolean valkey) {
    return switch (opcode) {
      case RdbFormat.OPCODE_BLESSED -> valkey ? "?" : "";
      case RdbFormat.OPCODE_HASH_TEMPLATE -> valkey ? "?" : "n(s)";
      case RdbFormat.OPCODE_KEY_METADATA -> valkey ? "s(nn)" : "(4m)";
      case RdbFormat.OPCODE_SLOT_INFO -> "nnn";
      case RdbFormat.OPCODE_FUNCTION -> "s";
      case RdbFormat.OPCODE_MODULE_AUX -> "nm";
      case RdbFormat.OPCODE_IDLE, RdbFormat.OPCODE_SELECT_DATABASE -> "n";
      case RdbFormat.OPCODE_FREQUENCY -> "1";
      case RdbFormat.OPCODE_AUX -> "ss";
      case RdbFormat.OPCODE_RESIZE_DATABASE -> "nn";
      case RdbFormat.OPCODE_EXPIRY_MILLIS -> "8";
      case RdbFormat.OPCODE_EXPIRY_SECONDS -> "4";
      default -> "?";
    };
  }

  /** See {@link RdbFormat#typeName} for the meaning of the numbers. */
  private static String ofType(int type) {
    return switch (type) {
      case 0, 9, 10, 11, 12, 13, 16, 17, 20, 23, 30 -> "ks";
      case 1, 2, 14 -> "k(s)";
      case 4 -> "k(ss)";
      case 5 -> "k(s8)";
      case 7 -> "knm";
      case 15 -> "k(ss)nnn(snn(888n)(s8(88)))";
      case 18 -> "k(ns)";
      case 19 -> STREAM + "(snnn(888n)(s8(88)))";
      case 21 -> STREAM + "(snnn(888n)(s88(88)))";
      case 22 -> "k(nss)";
      case 24 -> "k8(nss)";
      case 25 -> "k8s";
      case 26 -> STREAM + "(snnn(888n)(s88(88)))" + PRODUCERS;
      case 27 -> STREAM + "(snnn(888n)(s88(88))(88))" + PRODUCERS;
      case RdbFormat.VALKEY_TYPE_OFFSET + 22 -> "k(ss8)";
      default -> "?";
    };
  }
}
