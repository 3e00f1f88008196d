package dev.millrace.engine.json;

import dev.millrace.engine.json.text.Text;

/**
 * A workaround for replicating a new object member whose name contains {@code /} or {@code ~}. When
 * valkey-json adds a member, it decodes the name as a JSON Pointer token (RFC 6901): {@code a~1b}
 * becomes {@code a/b}. When it looks up an existing member, it takes the name literally.
 *
 * <p>So adding {@code "a/b":7} is replicated as the three commands below. The first command adds a
 * temporary placeholder member. RedisJSON and valkey-json end up with the same document, provided
 * that it had no member named {@code a~1b}.
 *
 * <pre>
 *                          RedisJSON       valkey-json
 * SET $["a~1b"] VALUE      adds a~1b       adds a/b
 * SET $["a/b"] 7           adds a/b        replaces a/b
 * DEL $["a~1b"]            deletes a~1b    finds nothing
 * </pre>
 *
 * <p>Stateless.
 */
final class Placeholder {
  /**
   * The value that marks an object member as a temporary placeholder. A Millrace replica accepts
   * such a member even if it does not know whether to imitate RedisJSON or valkey-json. Both
   * modules produce the same final document.
   */
  static final String VALUE = "\"millrace:placeholder\"";

  private Placeholder() {}

  /** Whether the text up to {@code end} is the {@link #VALUE}. */
  static boolean isValue(Text text, int end) {
    boolean isEqual = end == VALUE.length();
    for (int i = 0; isEqual && i < end; i++) {
      isEqual = text.at(i) == VALUE.charAt(i);
    }
    return isEqual;
  }

  /**
   * Whether the name in {@code [from, to)} could be the JSON Pointer encoding of another name. For
   * example, {@code a~1b} encodes {@code a/b}.
   */
  static boolean isEncoded(Text text, int from, int to) {
    for (int i = from; i < to; i++) {
      if (text.at(i) == '/'
          || (text.at(i) == '~' && text.at(i + 1) != '0' && text.at(i + 1) != '1')) {
        return false;
      }
    }
    return text.hasAnyOf("~", from, to);
  }

  static void encode(Text text, int from, int to, Text out) {
    for (int i = from; i < to; i++) {
      switch (text.at(i)) {
        case '~' -> out.append("~0");
        case '/' -> out.append("~1");
        default -> out.append(text, i, i + 1);
      }
    }
  }

  static void decode(Text text, int from, int to, Text out) {
    for (int i = from; i < to; i++) {
      if (text.at(i) == '~') {
        out.append(text.at(++i) == '0' ? '~' : '/');
      } else {
        out.append(text, i, i + 1);
      }
    }
  }
}
