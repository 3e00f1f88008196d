package dev.millrace.engine.client;

import java.util.List;
import java.util.Map;

/**
 * A RESP reply, received from a server or to be sent to a client. Strings hold one byte per char.
 */
public sealed interface Reply {
  /** A simple string, such as OK. */
  record Status(String text) implements Reply {}

  /** An error: its code and its text. */
  record Failure(String text) implements Reply {}

  /**
   * An integer reply. Always refer to it as {@code Reply.Number}, to avoid shadowing {@code
   * java.lang.Number}.
   */
  @SuppressWarnings("AvoidCommonTypeNames")
  record Number(long value) implements Reply {}

  /** A bulk string. */
  record Text(String text) implements Reply {}

  /** An array. */
  record Items(List<Reply> all) implements Reply {}

  /** Ordered name/value pairs, sent as a map if the client's protocol supports maps. */
  record Fields(Map<String, Reply> all) implements Reply {}

  /** A null bulk string or null array. */
  enum Nothing implements Reply {
    TEXT,
    ITEMS
  }
}
