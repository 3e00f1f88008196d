package dev.millrace.engine.json.path;

import dev.millrace.engine.json.document.Budget;
import dev.millrace.engine.json.document.Document;
import dev.millrace.engine.json.document.Kind;
import dev.millrace.engine.json.text.Rows;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Walks a document by a path, depth first, and collects the matches.
 *
 * <p>Owned by: executor thread.
 */
public final class PathSearch implements AutoCloseable {

  /** Selects whether a JSONPath filter is evaluated as in RedisJSON or as in valkey-json. */
  enum Rules {
    REDIS,
    VALKEY_ELEMENT,
    /**
     * valkey-json's rules for filtering a value that is not an array. The filter tests the value
     * itself instead of its children, and can refer only to its direct members.
     */
    VALKEY_SELF
  }

  private static final int STEPS_PER_VISIT = 24;

  private final Document document;
  private final Matches matches;
  private final PathParser path;
  private final Comparisons comparisons;
  private final Budget budget;
  private final Document literals;

  /**
   * Caches the values of filter operands that start with {@code $}. Such an operand does not depend
   * on the child being tested, so it is evaluated only once.
   */
  private final Rows rootValues = new Rows(1);

  /** A stack of array elements, used to visit a slice with a negative step in reverse order. */
  private final Rows pending = new Rows(1);

  private long searches;
  private Rules rules = Rules.REDIS;

  public PathSearch(
      Document document, PathParser path, Matches matches, Comparisons comparisons, Budget budget) {
    this.document = document;
    this.path = path;
    this.matches = matches;
    this.comparisons = comparisons;
    this.budget = budget;
    this.literals = new Document(budget);
  }

  /** Finds the matches of the parsed path in the open document. */
  public void run() {
    follow(path.query().first, begin());
  }

  /** Begins a search, and returns the node of the root. */
  int begin() {
    literals.open(path.text.address(), path.text.length());
    rootValues.clear();
    pending.clear();
    searches++;
    rules = Rules.REDIS;
    matches.limitFor(document);
    return matches.clear();
  }

  private void follow(@Nullable Step segment, int node) {
    if (segment == null) {
      matches.add(node);
      return;
    }
    Kind kind = document.kind(matches.valueOf(node));
    if (!kind.isContainer()) {
      return;
    }
    for (Step selector = segment.first; selector != null; selector = selector.next) {
      budget.spend(STEPS_PER_VISIT);
      switch (selector.type) {
        case NAME -> {
          if (kind == Kind.OBJECT) {
            name(selector.from, selector.to, segment.next, node);
          }
        }
        case INDEX -> {
          if (kind == Kind.ARRAY) {
            index(selector.from, segment.next, node);
          }
        }
        case SLICE -> {
          if (kind == Kind.ARRAY) {
            slice(selector, segment.next, node);
          }
        }
        default -> {
          if (kind == Kind.ARRAY || rules == Rules.REDIS || selector.first == null) {
            children(selector.first, segment.next, node);
          }
        }
      }
    }
    if (segment.type == Step.Type.DESCENDANT) {
      children(null, segment, node);
    }
  }

  private void name(int from, int to, @Nullable Step rest, int node) {
    int bytes = to - from;
    int name = document.member(matches.valueOf(node), path.text.address() + from, bytes);
    if (name != Document.NONE) {
      visit(null, rest, node, name, name + bytes);
    }
  }

  /**
   * Selects an array element. As in RedisJSON, an out-of-range negative index selects the first
   * element.
   */
  private void index(int wanted, @Nullable Step rest, int node) {
    int array = matches.valueOf(node);
    int index = wanted >= 0 ? wanted : document.size(array) + wanted;
    if (index < 0
        && (index == wanted || path.dialect.isValkey("an index before the first element"))) {
      return;
    }
    index = Math.max(0, index);
    int element = document.element(array, index);
    if (element != Document.NONE) {
      visit(null, rest, node, ~index, element);
    }
  }

  private void slice(Step slice, @Nullable Step rest, int node) {
    int array = matches.valueOf(node);
    int size = document.size(array);
    int stride = slice.stride;
    int lowest = stride < 0 ? -1 : 0;
    int from = bound(slice.from, size, lowest, stride < 0 ? size - 1 : 0);
    int to = bound(slice.to, size, lowest, stride < 0 ? -1 : size);
    int count = stride == 0 ? 0 : Math.ceilDiv(to - from, stride);
    int first = stride > 0 ? from : from + (count - 1) * stride;
    int element = Document.NONE;
    // JSON text can only be scanned forward. So for a negative step, collect the elements here and
    // visit them in reverse below.
    for (int i = 0; i < count; i++) {
      element =
          i == 0
              ? document.element(array, first)
              : document.skipElements(element, Math.abs(stride));
      if (stride > 0) {
        visit(null, rest, node, ~(from + i * stride), element);
      } else {
        pending.set(pending.add(), 0, element);
      }
    }
    for (int i = 0; stride < 0 && i < count; i++) {
      element = pending.get(pending.count() - 1, 0);
      pending.truncate(pending.count() - 1);
      visit(null, rest, node, ~(from + i * stride), element);
    }
  }

  static int bound(int given, int size, int lowest, int otherwise) {
    return given == Step.OPEN
        ? otherwise
        : Math.clamp(given < 0 ? size + (long) given : given, lowest, size + lowest);
  }

  /** Visits each child that meets the optional condition. */
  private void children(@Nullable Step condition, @Nullable Step rest, int node) {
    int container = matches.valueOf(node);
    boolean isObject = document.kind(container) == Kind.OBJECT;
    int index = 0;
    for (int child = document.firstChild(container); child != Document.NONE; index++) {
      int value = isObject ? document.memberValue(child) : child;
      visit(condition, rest, node, isObject ? child : ~index, value);
      child = document.nextChild(value);
    }
  }

  private void visit(
      @Nullable Step condition, @Nullable Step rest, int parent, int place, int value) {
    budget.spend(STEPS_PER_VISIT);
    int found = matches.count();
    int node = matches.addNode(parent, place, value);
    if (condition == null || holds(condition, node)) {
      follow(rest, node);
    }
    if (matches.count() == found) {
      matches.truncate(node, found);
    }
  }

  boolean holdsUnder(Rules ruleSet, Step condition, int node) {
    rules = ruleSet;
    return holds(condition, node);
  }

  private boolean holds(Step condition, int node) {
    budget.spend(STEPS_PER_VISIT);
    if (condition.type == Step.Type.OR || condition.type == Step.Type.AND) {
      boolean decisive = condition.type == Step.Type.OR;
      for (Step operand = condition.first; operand != null; operand = operand.next) {
        if (holds(operand, node) == decisive) {
          return decisive;
        }
      }
      return !decisive;
    }
    int nodes = matches.nodeCount();
    int found = matches.count();
    boolean isQuery = condition.type == Step.Type.ROOT || condition.type == Step.Type.CURRENT;
    boolean result = isQuery ? evaluate(condition, node) > 0 : compare(condition, node);
    matches.truncate(nodes, found);
    return result;
  }

  /**
   * Evaluates a filter operand, appending its values to the match list. Returns the number of
   * values.
   */
  private int evaluate(Step term, int node) {
    if (term.type == Step.Type.LITERAL) {
      return 1;
    }
    int before = matches.count();
    if (term.type == Step.Type.ROOT) {
      if (term.search != searches) {
        cacheRootValues(term);
      }
      return term.to - term.from;
    }
    if (rules == Rules.VALKEY_SELF
        && term.first == null
        && document.kind(matches.valueOf(node)) == Kind.OBJECT) {
      // When valkey-json applies a filter to an object, a bare @ means the member named "", not the
      // object itself.
      name(0, PathParser.EMPTY_NAME.length(), null, node);
    } else if (rules != Rules.VALKEY_SELF || term.first == null || term.first.next == null) {
      follow(term.first, node);
    }
    return matches.count() - before;
  }

  private void cacheRootValues(Step term) {
    int before = matches.count();
    follow(term.first, matches.root());
    term.search = searches;
    term.from = rootValues.count();
    for (int i = before; i < matches.count(); i++) {
      rootValues.set(rootValues.add(), 0, matches.value(i));
    }
    term.to = rootValues.count();
  }

  /**
   * Evaluates a comparison, which is true if any pair of left and right values satisfies it. In
   * RedisJSON, {@code !=} is the negation of {@code ==}. In valkey-json, {@code !=} requires two
   * values of the same type, and null supports only {@code ==}.
   */
  private boolean compare(Step comparison, int node) {
    Step left = Objects.requireNonNull(comparison.first);
    Step right = Objects.requireNonNull(left.next);
    int leftFirst = matches.count();
    int leftCount = evaluate(left, node);
    int rightFirst = matches.count();
    int rightCount = evaluate(right, node);
    boolean isNegated = comparison.type == Step.Type.NOT_EQUAL && rules == Rules.REDIS;
    for (int i = 0; i < leftCount; i++) {
      for (int j = 0; j < rightCount; j++) {
        budget.spend(STEPS_PER_VISIT);
        int value = value(left, leftFirst, i);
        boolean isComparable =
            rules == Rules.REDIS
                || comparison.type == Step.Type.EQUAL
                || source(left).kind(value) != Kind.NULL;
        if (isComparable
            && comparisons.holds(
                isNegated ? Step.Type.EQUAL : comparison.type,
                source(left),
                value,
                source(right),
                value(right, rightFirst, j))) {
          return !isNegated;
        }
      }
    }
    return isNegated;
  }

  private Document source(Step term) {
    return term.type == Step.Type.LITERAL ? literals : document;
  }

  private int value(Step term, int firstMatch, int index) {
    return switch (term.type) {
      case LITERAL -> term.from;
      case ROOT -> rootValues.get(term.from + index, 0);
      default -> matches.value(firstMatch + index);
    };
  }

  @Override
  public void close() {
    rootValues.close();
    pending.close();
  }
}
