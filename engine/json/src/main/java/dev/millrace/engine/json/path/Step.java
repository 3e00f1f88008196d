package dev.millrace.engine.json.path;

import org.jspecify.annotations.Nullable;

/**
 * A node of a parsed path. Steps are reused from command to command.
 *
 * <pre>
 * query      ROOT or CURRENT; first = its first segment
 * segment    CHILD or DESCENDANT; first = its first selector; next = the next segment
 * selector   NAME, INDEX, SLICE, WILDCARD or FILTER; next = the next selector of the segment
 * condition  OR or AND; first = its first operand, whose next is the second, and so on
 *            a comparison; first = the left term, whose next is the right one
 *            a query, which tests for existence
 * term       a query or a LITERAL
 * </pre>
 */
final class Step {
  enum Type {
    ROOT,
    CURRENT,
    CHILD,
    DESCENDANT,
    NAME,
    INDEX,
    SLICE,
    WILDCARD,
    FILTER,
    OR,
    AND,
    EQUAL,
    NOT_EQUAL,
    LESS,
    LESS_OR_EQUAL,
    GREATER,
    GREATER_OR_EQUAL,
    MATCHES,
    LITERAL
  }

  /** An omitted slice bound. */
  static final int OPEN = Integer.MIN_VALUE;

  Type type = Type.ROOT;
  @Nullable Step first;
  @Nullable Step next;

  /**
   * For INDEX, this is the array index. For SLICE, it is the start index. For NAME and LITERAL, it
   * is the position of the text in the parser's buffer. A name is stored there with its colon.
   */
  int from;

  int to;
  int stride;

  /**
   * The ID of the last search that evaluated this step. Used only for a filter operand that starts
   * with {@code $}. Each search evaluates such an operand once, and stores the results in the rows
   * {@code [from, to)} of its cache.
   */
  long search;
}
