package dev.millrace.engine.json;

import dev.millrace.engine.json.text.Text;

/**
 * A workaround for replicating a new object member whose name contains {@code /} or {@code ~}. When
 * valkey-json adds a member, it decodes the name as a JSON Pointer token (RFC 6901). When it looks
 * up an existing member, it takes the name literally.
 *
 * <p>So the write is replicated as three commands, which use a temporary placeholder member. In
 * this example, both modules end up with {@code "a/b":7}. The workaround requires that no member
 * has the encoded name already.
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
   * The value of the temporary member, by which a Millrace replica recognizes the workaround. The
   * replica then need not know which JSON module to imitate, because both end up with the same
   * document.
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
