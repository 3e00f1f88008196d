package dev.millrace.engine.cluster.wire;

import java.util.function.IntPredicate;

/**
 * Validates strings received on the cluster bus. They are shown to clients and written to
 * nodes.conf, which is split on whitespace, so only safe characters may pass.
 */
public final class NodeText {
  /** Length of a node's ID. */
  public static final int ID_LENGTH = 40;

  private static final int HOST_LENGTH_MAX = 45;

  private NodeText() {}

  /** Whether the text is a node ID: 40 digits or lowercase letters. */
  public static boolean isId(String text) {
    return text.length() == ID_LENGTH
        && consistsOf(text, c -> (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z'));
  }

  /** Whether the text could be an IP address or host name, and fits in a packet's address field. */
  public static boolean isHost(String text) {
    return text.length() <= HOST_LENGTH_MAX
        && consistsOf(text, c -> Character.isLetterOrDigit(c) || ".:%-_".indexOf(c) >= 0);
  }

  /** Whether the text has only characters that are valid in a host name. */
  static boolean isHostname(String text) {
    return consistsOf(text, c -> Character.isLetterOrDigit(c) || c == '.' || c == '-');
  }

  private static boolean consistsOf(String text, IntPredicate allowed) {
    return text.chars().allMatch(c -> c < 128 && allowed.test(c));
  }
}
