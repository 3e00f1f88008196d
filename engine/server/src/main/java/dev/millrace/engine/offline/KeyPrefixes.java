package dev.millrace.engine.offline;

import dev.millrace.engine.memory.Memory;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Groups key names into glob patterns such as {@code user:*:cart}, with counters for each pattern.
 * Every key counts in exactly one pattern, so the counters are exact.
 *
 * <p>A name is split after each separator, and its parts form a path in a trie. A part is replaced
 * by {@code *} if it looks like an ID, or if too many different parts occur at that position. Only
 * new trie nodes are allocated, and their number is bounded (law L7).
 *
 * <p>A part is too long beyond 48 bytes. Too many are more than 64 different parts, or more than
 * 1,024 at the first position.
 *
 * <p>Owned by: one thread.
 */
@SuppressWarnings("ByteBufferBackingArray") // Every buffer here wraps a whole array.
public final class KeyPrefixes {
  private static final int NAME_BYTES_MAX = 256;
  private static final int WORD_BYTES_MAX = 48;
  private static final int DEPTH_MAX = 8;
  private static final int FIRST_WORDS_MAX = 1024;
  private static final int WORDS_MAX = 64;
  private static final int BUSY_DIVISOR = 16;
  private static final int NODES_MAX = 30_000;
  private static final boolean[] SEPARATORS = setOf(":|{}");

  /**
   * Fallback separators, used for key names that contain none of the {@link #SEPARATORS}. These
   * characters also occur inside IDs such as UUIDs, so we cannot tell where an ID ends. Everything
   * from the first ID on therefore becomes one {@code *}: {@code user-7-cart} is counted as {@code
   * user-*}.
   */
  private static final boolean[] WEAK_SEPARATORS = setOf("/._-#");

  private static final boolean[] GLOB = setOf("*?[\\");
  private static final ByteBuffer ENDS = ByteBuffer.allocate(0);

  private final int counters;
  private final Node root = new Node(false);
  private final byte[] name = new byte[NAME_BYTES_MAX];
  private final ByteBuffer part = ByteBuffer.wrap(name);
  private final ByteBuffer wildcard = ByteBuffer.wrap(new byte[] {'*', 0});
  private int nodeCount;

  private static final class Node {
    final Map<ByteBuffer, Node> children = new HashMap<>();
    long @Nullable [] sums;
    long visits;

    /**
     * True once this node has reached its limit on children. From then on, new name parts at this
     * position are counted under {@code *} instead of getting their own node.
     */
    boolean folded;

    /**
     * True if this node groups the last parts of key names. A literal last part, as in {@code
     * user:*:cart}, is counted in a child node. A wildcard last part, as in {@code user:*:*}, is
     * counted in this node.
     */
    final boolean holdsEnds;

    Node(boolean holdsEnds) {
      this.holdsEnds = holdsEnds;
    }
  }

  /**
   * Creates an empty set of patterns.
   *
   * @param counters the number of counters per pattern
   */
  public KeyPrefixes(int counters) {
    this.counters = counters;
  }

  /**
   * Returns the counters of the pattern that a key belongs to. The caller must update them right
   * away, because the next call may merge them into another pattern.
   */
  public long[] countersOf(long address, int length) {
    int kept = Math.min(length, NAME_BYTES_MAX);
    Memory.get(address, name, 0, kept);
    boolean weak = find(SEPARATORS, 0, kept) == kept;
    Node node = root;
    for (int depth = 0, from = 0; depth < DEPTH_MAX; depth++) {
      node.visits++;
      int end = find(weak ? WEAK_SEPARATORS : SEPARATORS, from, kept);
      if (end == kept) {
        // This is the last part of the key name, such as "ada" in user:ada. Last parts go under a
        // separate node, because each node has a limited number of children. Otherwise many user
        // names would fill the "user:" node, leaving no room for "stats:" in user:stats:7.
        Node ends = ends(node);
        Node last = kept == length ? word(ends, from, end, end) : null;
        return sumsOf(last != null ? last : ends);
      }
      Node next = word(node, from, end, end + 1);
      if (next == null && !weak) {
        next = child(node, wildcard.put(1, name[end]));
      }
      if (next == null) {
        break;
      }
      node = next;
      from = end + 1;
    }
    return sumsOf(ends(node));
  }

  /** Returns the counters of each pattern. The pattern strings hold one char per byte. */
  public Map<String, long[]> patterns() {
    Map<String, long[]> patterns = new TreeMap<>();
    collect(
        root,
        "",
        (pattern, node) -> add(node, patterns.computeIfAbsent(pattern, _ -> new long[counters])));
    return patterns;
  }

  private static void collect(Node node, String path, BiConsumer<String, Node> target) {
    node.children.forEach((label, child) -> {
      if (!label.equals(ENDS)) {
        collect(child, path + text(label), target);
        return;
      }
      if (child.sums != null) {
        target.accept(path + "*", child);
      }
      // Show the last part of a name only if the pattern already has a wildcard. So user:7:cart is
      // reported as user:*:cart, but user:ada as user:*.
      child.children.forEach(
          (word, leaf) -> target.accept(path + (path.contains("*") ? text(word) : "*"), leaf));
    });
  }

  /**
   * Returns the child node for a literal name part, or null if the part should be treated as {@code
   * *}.
   */
  private @Nullable Node word(Node node, int from, int end, int partEnd) {
    if (isId(from, end)) {
      return null;
    }
    Node known = node.children.get(part.limit(partEnd).position(from));
    if (known != null || node.folded) {
      return known;
    }
    if (nodeCount < NODES_MAX
        && node.children.size() >= (node == root ? FIRST_WORDS_MAX : WORDS_MAX)) {
      fold(node, node.visits / BUSY_DIVISOR);
      return null;
    }
    return child(node, part);
  }

  /**
   * Whether a part of a key name looks like an ID: it starts with a digit, has more than two
   * digits, or is very long. So {@code v2} and {@code i18n} are not IDs. A part with a glob
   * character also counts as an ID, because a pattern cannot contain that character literally.
   */
  private boolean isId(int from, int end) {
    int digits = 0;
    for (int i = from; i < end; i++) {
      boolean digit = name[i] >= '0' && name[i] <= '9';
      if (GLOB[name[i] & 0xff] || (digit && (i == from || ++digits > 2))) {
        return true;
      }
    }
    return end - from > WORD_BYTES_MAX;
  }

  private @Nullable Node child(Node node, ByteBuffer label) {
    Node child = node.children.get(label);
    if (child == null && nodeCount < NODES_MAX) {
      nodeCount++;
      child = new Node(false);
      node.children.put(
          ByteBuffer.wrap(Arrays.copyOfRange(label.array(), label.position(), label.limit())),
          child);
    }
    return child;
  }

  private static Node ends(Node node) {
    return node.children.computeIfAbsent(ENDS, _ -> new Node(true));
  }

  /**
   * Merges a node's children into the wildcard {@code *}. A child keeps its name if it occurs often
   * and is followed by an ID, like {@code stats} in {@code user:stats:7}.
   *
   * @param minVisits how often a child must have occurred to keep its name
   */
  private void fold(Node node, long minVisits) {
    node.folded = true;
    for (Map.Entry<ByteBuffer, Node> entry : Map.copyOf(node.children).entrySet()) {
      ByteBuffer label = entry.getKey();
      Node child = entry.getValue();
      if (node.holdsEnds) {
        node.children.remove(label);
        add(child, sumsOf(node));
      } else if (!label.equals(ENDS)
          && label.get(0) != '*'
          && (child.visits < minVisits || !hasIds(child))) {
        node.children.remove(label);
        byte separator = label.get(label.limit() - 1);
        if (SEPARATORS[separator]) {
          adopt(node, ByteBuffer.wrap(new byte[] {'*', separator}), child);
        } else {
          collect(child, "", (_, leaf) -> add(leaf, sumsOf(ends(node))));
        }
      }
    }
  }

  private static boolean hasIds(Node node) {
    return node.holdsEnds
        ? node.sums != null
        : node.children.entrySet().stream()
            .anyMatch(child -> text(child.getKey()).startsWith("*") || hasIds(child.getValue()));
  }

  private void adopt(Node parent, ByteBuffer label, Node child) {
    Node existing = parent.children.putIfAbsent(label, child);
    if (existing != null) {
      merge(child, existing);
    }
  }

  private void merge(Node from, Node into) {
    into.visits += from.visits;
    if (from.sums != null) {
      add(from, sumsOf(into));
    }
    from.children.forEach((label, child) -> adopt(into, label, child));
    // The two merged nodes may count the same name differently: one under "cart", the other under
    // the wildcard *. The total for "cart" would then be too low, so count all names under *.
    if (from.folded || into.folded || into.children.size() > WORDS_MAX) {
      fold(into, Long.MAX_VALUE);
    }
  }

  private long[] sumsOf(Node node) {
    if (node.sums == null) {
      node.sums = new long[counters];
    }
    return node.sums;
  }

  private void add(Node from, long[] to) {
    long[] sums = sumsOf(from);
    Arrays.setAll(to, i -> to[i] + sums[i]);
  }

  private int find(boolean[] set, int from, int end) {
    int at = from;
    while (at < end && !set[name[at] & 0xff]) {
      at++;
    }
    return at;
  }

  private static String text(ByteBuffer label) {
    return new String(label.array(), StandardCharsets.ISO_8859_1);
  }

  private static boolean[] setOf(String characters) {
    boolean[] set = new boolean[256];
    characters.chars().forEach(each -> set[each] = true);
    return set;
  }
}
