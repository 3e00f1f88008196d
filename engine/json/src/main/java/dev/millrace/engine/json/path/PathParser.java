package dev.millrace.engine.json.path;

import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.json.text.Numbers;
import dev.millrace.engine.json.text.Strings;
import dev.millrace.engine.json.text.Text;
import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Parses a path. {@code $}, and paths that begin with {@code $.} or {@code $[}, are JSONPath. All
 * others are legacy paths, which have the same syntax without the {@code $}, and may omit the first
 * dot. Syntax that Redis 8.8 does not have, such as negation and functions, is an error.
 *
 * <p>Owned by: executor thread.
 */
public final class PathParser implements AutoCloseable {
  /**
   * The text of a member name that is the empty string, including the quotes and the colon. The
   * {@link #text} buffer always starts with this constant.
   */
  static final String EMPTY_NAME = "\"\":";

  private static final int BYTES_MAX = 1 << 20;
  private static final int STEPS_MAX = 1 << 16;
  private static final int STEPS_KEPT = 256;
  private static final int NESTING_MAX = 16;
  private static final int INTEGER_DIGITS_MAX = 18;
  private static final String NAME_SYMBOLS = "-_`~+#%$^/:";
  private static final String VALKEY_NAME_ENDS = ".[]()<>=!'\" |&\\";
  private static final List<String> KEYWORDS = List.of("true", "false", "null");

  /** The canonical text of names and literals. */
  final Text text = new Text();

  final Dialect dialect;

  private final Numbers numbers;
  private final List<Step> steps = new ArrayList<>();
  private final Step query = new Step();
  private int stepsUsed;
  private long start;
  private long limit;
  private long at;
  private int nesting;
  private boolean isLegacy;

  public PathParser(Numbers numbers, Dialect dialect) {
    this.dialect = dialect;
    this.numbers = numbers;
  }

  /** Whether the bytes would be parsed as a legacy path. */
  public static boolean isLegacy(long address, int length) {
    return length == 0
        || Memory.getByte(address) != '$'
        || (length > 1 && Memory.getByte(address + 1) != '.' && Memory.getByte(address + 1) != '[');
  }

  /** Selects the default for an omitted path: the root, as a legacy path. */
  public void useDefault() {
    isLegacy = true;
    query.first = null;
  }

  /**
   * Parses a path, replacing the previously parsed path.
   *
   * @throws CommandError with the position of the first invalid byte
   */
  public void parse(long address, int length) {
    start = address;
    limit = address + length;
    at = address;
    nesting = 0;
    stepsUsed = 0;
    if (steps.size() > STEPS_KEPT) {
      steps.subList(STEPS_KEPT, steps.size()).clear();
    }
    text.clear();
    // A Document will read the path's literals from this buffer, and it treats position 0 as the
    // root. So fill the start of the buffer, to keep literals away from position 0.
    text.append(EMPTY_NAME);
    isLegacy = isLegacy(address, length);
    query.first = null;
    if (length > BYTES_MAX) {
      throw error("the path is longer than 1 MB");
    }
    if (length == 1 && peek() == '.') {
      return;
    }
    if (!isLegacy || peek() == '.' || peek() == '[') {
      at += isLegacy ? 0 : 1;
      query.first = segments();
    } else {
      query.first = afterDot(Step.Type.CHILD);
      query.first.next = segments();
    }
    if (skipSpace() >= 0) {
      throw error("expected `.`, `..` or `[`");
    }
  }

  Step query() {
    return query;
  }

  public boolean isLegacy() {
    return isLegacy;
  }

  public boolean isRoot() {
    return query.first == null;
  }

  /** Whether the path names one location: it has only single names and indexes. */
  public boolean isDefinite() {
    return hasOnlyNamesIndexesAnd(Step.Type.NAME);
  }

  /**
   * Whether the path uses only selectors that work the same in every JSON module. {@link Dialect}
   * tracks other differences.
   */
  public boolean isPortable() {
    return hasOnlyNamesIndexesAnd(isLegacy ? Step.Type.NAME : Step.Type.WILDCARD);
  }

  private boolean hasOnlyNamesIndexesAnd(Step.Type other) {
    for (Step segment = query.first; segment != null; segment = segment.next) {
      Step selector = Objects.requireNonNull(segment.first);
      if (segment.type != Step.Type.CHILD
          || selector.next != null
          || (selector.type != Step.Type.NAME
              && selector.type != Step.Type.INDEX
              && selector.type != other)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Removes the path's final member name and appends it to {@code out}, with a colon. Returns false
   * if the path ends in an array index. The path must not be the root.
   */
  public boolean takeLastName(Text out) {
    Step before = null;
    Step last = Objects.requireNonNull(query.first);
    for (; last.next != null; last = last.next) {
      before = last;
    }
    Step selector = Objects.requireNonNull(last.first);
    if (selector.type != Step.Type.NAME) {
      return false;
    }
    if (before == null) {
      query.first = null;
    } else {
      before.next = null;
    }
    out.append(text, selector.from, selector.to);
    return true;
  }

  private @Nullable Step segments() {
    Step first = null;
    Step last = null;
    while (skipSpace() == '.' || peek() == '[') {
      boolean descends = take("..");
      at += !descends && peek() == '.' ? 1 : 0;
      Step segment = afterDot(descends ? Step.Type.DESCENDANT : Step.Type.CHILD);
      if (last == null) {
        first = segment;
      } else {
        last.next = segment;
      }
      last = segment;
    }
    return first;
  }

  private Step afterDot(Step.Type type) {
    Step segment = step(type);
    if (take("[")) {
      Step last = selector();
      segment.first = last;
      for (; takeAfterSpace(","); last = last.next) {
        last.next = selector();
      }
      expect("]");
    } else {
      segment.first = take("*") ? step(Step.Type.WILDCARD) : bareName();
    }
    return segment;
  }

  private Step bareName() {
    // In paths such as `$a`, `$..$a` and `$.*.$a`, valkey-json reads the `$` of `$a` as the root.
    // This parser reads it as part of the name, so refuse such a path from valkey-json.
    if (peek() == '$'
        && (at == start || (at > start + 1 && ".*".indexOf(Memory.getByte(at - 2)) >= 0))) {
      dialect.refuseValkey("an unquoted name that begins with $");
    }
    long from = at;
    for (int bytes = nameBytes(); bytes > 0; bytes = nameBytes()) {
      at += bytes;
    }
    if (at == from) {
      throw error("expected a name, `*` or `[`");
    }
    Step name = step(Step.Type.NAME);
    text.append('"');
    text.append(from, at - from);
    text.append("\":");
    name.to = text.length();
    return name;
  }

  private int nameBytes() {
    int octet = peek();
    if (octet >= 0x80) {
      // RedisJSON accepts a non-ASCII name only in quotes.
      dialect.notPortable();
      return Strings.sequenceBytes(at, limit);
    }
    if (dialect.current() == JsonDialect.VALKEY
        && octet > ' '
        && !Character.isLetterOrDigit(octet)
        && NAME_SYMBOLS.indexOf(octet) < 0
        && VALKEY_NAME_ENDS.indexOf(octet) < 0) {
      dialect.notPortable();
      return 1;
    }
    return octet > 0 && (Character.isLetterOrDigit(octet) || NAME_SYMBOLS.indexOf(octet) >= 0)
        ? 1
        : 0;
  }

  private Step selector() {
    if (skipSpace() == '"' || peek() == '\'') {
      Step name = step(Step.Type.NAME);
      string();
      text.append(':');
      name.to = text.length();
      return name;
    }
    if (take("*")) {
      return step(Step.Type.WILDCARD);
    }
    if (take("?")) {
      Step filter = step(Step.Type.FILTER);
      filter.first = nestedCondition();
      return filter;
    }
    return indexOrSlice();
  }

  private Step indexOrSlice() {
    Step selector = step(Step.Type.INDEX);
    selector.from = integer();
    if (takeAfterSpace(":")) {
      selector.type = Step.Type.SLICE;
      selector.to = integer();
      int stride = takeAfterSpace(":") ? integer() : Step.OPEN;
      selector.stride = stride == Step.OPEN ? 1 : stride;
    } else if (selector.from == Step.OPEN) {
      throw error("expected a quoted name, an index, a slice, `*` or `?`");
    }
    return selector;
  }

  /** Parses an integer, clamped to the maximum array size; {@link Step#OPEN} if there is none. */
  private int integer() {
    if (skipSpace() != '-' && (peek() < '0' || peek() > '9')) {
      return Step.OPEN;
    }
    long end = Numbers.end(at, limit);
    if (end < 0 || end - at > INTEGER_DIGITS_MAX || !Decimal.isLong(at, end - at)) {
      throw error("expected an integer");
    }
    long value = Decimal.parse(at, end - at);
    at = end;
    return Math.clamp(value, -Text.BYTES_MAX, Text.BYTES_MAX);
  }

  private Step nestedCondition() {
    if (++nesting > NESTING_MAX) {
      throw error("filters and parentheses are nested more than " + NESTING_MAX + " deep");
    }
    Step condition = joined(Step.Type.OR);
    nesting--;
    return condition;
  }

  private Step joined(Step.Type type) {
    boolean isOr = type == Step.Type.OR;
    Step all = step(type);
    Step last = isOr ? joined(Step.Type.AND) : comparison();
    all.first = last;
    for (; takeAfterSpace(isOr ? "||" : "&&"); last = last.next) {
      last.next = isOr ? joined(Step.Type.AND) : comparison();
    }
    return all;
  }

  private Step comparison() {
    if (takeAfterSpace("(")) {
      Step inner = nestedCondition();
      expect(")");
      return inner;
    }
    Step left = term();
    Step.Type operator = operator();
    if (operator == null) {
      if (left.type == Step.Type.LITERAL) {
        throw error("expected a comparison");
      }
      return left;
    }
    Step comparison = step(operator);
    comparison.first = left;
    left.next = term();
    return comparison;
  }

  private Step.@Nullable Type operator() {
    if (takeAfterSpace("<")) {
      return take("=") ? Step.Type.LESS_OR_EQUAL : Step.Type.LESS;
    }
    if (take(">")) {
      return take("=") ? Step.Type.GREATER_OR_EQUAL : Step.Type.GREATER;
    }
    return take("==")
        ? Step.Type.EQUAL
        : take("!=") ? Step.Type.NOT_EQUAL : take("=~") ? Step.Type.MATCHES : null;
  }

  private Step term() {
    if (skipSpace() == '@' || peek() == '$') {
      Step inner = step(peek() == '@' ? Step.Type.CURRENT : Step.Type.ROOT);
      at++;
      inner.first = segments();
      return inner;
    }
    Step literal = step(Step.Type.LITERAL);
    if (peek() == '"' || peek() == '\'') {
      string();
    } else if (!keyword()) {
      long end = Numbers.end(at, limit);
      if (end < 0 || !numbers.canonical(at, end, text)) {
        throw error("expected `@`, `$`, a string, a number, true, false or null");
      }
      at = end;
    }
    text.append(',');
    return literal;
  }

  private boolean keyword() {
    for (int i = 0; i < KEYWORDS.size(); i++) {
      if (take(KEYWORDS.get(i))) {
        text.append(KEYWORDS.get(i));
        return true;
      }
    }
    return false;
  }

  private void string() {
    long end = Strings.canonical(at, limit, text);
    for (long i = at; i < end; i++) {
      if (Memory.getByte(i) == '\\') {
        dialect.notPortable();
        int letter = Memory.getByte(++i);
        if (peek() == '\'' && "u/\"".indexOf(letter) >= 0) {
          dialect.refuseValkey("this escape between single quotes");
        }
        // RedisJSON before 8.6 does not decode an escaped quote or backslash in a path. So refuse
        // the command if it was replicated from such a version. The exception is an escaped
        // backslash inside a filter, which every version decodes.
        if (letter == peek() || (letter == '\\' && nesting == 0)) {
          dialect.requireDecodedEscapes();
        }
      }
    }
    at = end < 0 ? ~end : end;
    if (end < 0) {
      throw error("invalid or unterminated string");
    }
  }

  private Step step(Step.Type type) {
    if (stepsUsed == STEPS_MAX) {
      throw error("the path has too many parts");
    }
    if (stepsUsed == steps.size()) {
      steps.add(new Step());
    }
    Step step = steps.get(stepsUsed++);
    step.type = type;
    step.first = null;
    step.next = null;
    step.from = text.length();
    return step;
  }

  private int peek() {
    return at < limit ? Memory.getByte(at) & 0xff : -1;
  }

  private int skipSpace() {
    while (peek() == ' ' || peek() == '\t' || peek() == '\n' || peek() == '\r') {
      dialect.notPortable();
      at++;
    }
    return peek();
  }

  private boolean take(String token) {
    for (int i = 0; i < token.length(); i++) {
      if (at + i >= limit || Memory.getByte(at + i) != token.charAt(i)) {
        return false;
      }
    }
    at += token.length();
    return true;
  }

  private boolean takeAfterSpace(String token) {
    skipSpace();
    return take(token);
  }

  private void expect(String token) {
    if (!takeAfterSpace(token)) {
      throw error("expected `" + token + "`");
    }
  }

  private CommandError error(String what) {
    return new CommandError("ERR invalid JSON path at position " + (at - start + 1) + ": " + what);
  }

  @Override
  public void close() {
    text.close();
  }
}
