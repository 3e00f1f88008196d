package dev.millrace.engine.integration.compatibility;

import dev.millrace.engine.integration.compatibility.CommandGrammar.Comparison;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Compares the replies of two servers to one command. The caller chooses how strictly, for example
 * byte by byte or ignoring the order of elements.
 */
final class Replies {
  /** Tolerance when comparing timestamps from two servers. */
  private static final long CLOCK_TOLERANCE_MILLIS = 60_000;

  /**
   * XINFO fields to ignore in comparisons. They describe a stream's internal tree, which differs
   * between Millrace and Redis.
   */
  private static final List<String> IMPLEMENTATION_FIELDS =
      List.of("radix-tree-keys", "radix-tree-nodes");

  private final String text;
  private int at;

  private Replies(byte[] reply) {
    this.text = new String(reply, StandardCharsets.ISO_8859_1);
  }

  static boolean same(byte[] our, byte[] their, Comparison comparison) {
    if (java.util.Arrays.equals(our, their)) {
      return true;
    }
    return switch (comparison) {
      case SAME -> false;
      case ANY_ORDER -> new Replies(our).sorted().equals(new Replies(their).sorted());
      case SHAPE -> shape(our).equals(shape(their));
      case BUT_FOR_TIMES -> sameButForTimes(new Replies(our).flat(), new Replies(their).flat());
    };
  }

  private static String shape(byte[] reply) {
    String text = new String(reply, StandardCharsets.ISO_8859_1);
    return text.startsWith("$") && !text.startsWith("$-1")
        ? "$"
        : text.substring(0, text.indexOf('\r'));
  }

  private static boolean sameButForTimes(List<String> our, List<String> their) {
    if (our.size() != their.size()) {
      return false;
    }
    for (int i = 0; i < our.size(); i++) {
      String a = our.get(i);
      String b = their.get(i);
      if (a.equals(b)
          || i > 0 && IMPLEMENTATION_FIELDS.contains(withoutBulkPrefix(our.get(i - 1)))) {
        continue;
      }
      boolean times =
          a.startsWith(":")
              && b.startsWith(":")
              && Math.abs(Long.parseLong(a.substring(1)) - Long.parseLong(b.substring(1)))
                  < CLOCK_TOLERANCE_MILLIS;
      if (!times) {
        return false;
      }
    }
    return true;
  }

  private static String withoutBulkPrefix(String item) {
    return item.startsWith("$") ? item.substring(1) : item;
  }

  /**
   * Flattens the reply into a list of its scalar values and its aggregate headers, such as array
   * lengths.
   */
  private List<String> flat() {
    List<String> items = new ArrayList<>();
    while (at < text.length()) {
      items.add(item());
    }
    return items;
  }

  /** Reads one reply, sorting the elements of every aggregate. */
  private String sorted() {
    String head = item();
    if (head.isEmpty() || "*~>%".indexOf(head.charAt(0)) < 0 || head.startsWith("*-")) {
      return head;
    }
    long count = Long.parseLong(head.substring(1));
    List<String> elements = new ArrayList<>();
    for (long i = 0; i < count; i++) {
      elements.add(head.charAt(0) == '%' ? sorted() + "\n" + sorted() : sorted());
    }
    Collections.sort(elements);
    return head + elements;
  }

  /**
   * Reads the next RESP item: either a scalar value, or the header of an aggregate such as an
   * array.
   */
  private String item() {
    int lineEnd = text.indexOf('\r', at);
    String line = text.substring(at, lineEnd);
    at = lineEnd + 2;
    if ("$=!".indexOf(line.charAt(0)) < 0 || line.startsWith("$-")) {
      return line;
    }
    int length = Integer.parseInt(line.substring(1));
    String content = text.substring(at, at + length);
    at += length + 2;
    return line.charAt(0) + content;
  }
}
