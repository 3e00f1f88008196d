package dev.millrace.engine.command.once;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.User;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.protocol.Request;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/**
 * Identifies the user and the command that a deduplication record belongs to. The hash is
 * cryptographic, because a user who could find a collision would get another user's reply.
 */
final class Fingerprint {
  private static final int BYTES = 16;

  private Fingerprint() {}

  /**
   * Hashes the command by its original name, which is the same on every node and in every spelling.
   *
   * @param at the index of the command's name in the request
   */
  static String of(User user, Command command, Request request, int at) {
    MessageDigest digest = sha256();
    add(digest, user.name());
    add(digest, command.fullName());
    for (int i = at + (command.fullName().contains("|") ? 2 : 1); i < request.argc(); i++) {
      addLength(digest, request.length(i));
      digest.update(Memory.view(request.address(i), request.length(i)));
    }
    return HexFormat.of().formatHex(digest.digest(), 0, BYTES);
  }

  private static void add(MessageDigest digest, String text) {
    addLength(digest, text.length());
    digest.update(text.getBytes(StandardCharsets.ISO_8859_1));
  }

  private static void addLength(MessageDigest digest, int length) {
    for (int shift = 0; shift < Integer.SIZE; shift += Byte.SIZE) {
      digest.update((byte) (length >>> shift));
    }
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }
}
