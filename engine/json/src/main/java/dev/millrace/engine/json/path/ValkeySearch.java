package dev.millrace.engine.json.path;

import dev.millrace.engine.json.document.Document;
import dev.millrace.engine.json.document.Kind;
import dev.millrace.engine.json.text.Rows;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates a JSON path as valkey-json does. In valkey-json, a selector <i>fails</i> if it cannot
 * be applied to a value. Within a union of indexes such as {@code [0,1,2]}, a failure skips the
 * remaining indexes. The methods return false to report such a failure.
 *
 * <p>Owned by: executor thread.
 */
public final class ValkeySearch implements AutoCloseable {

  /** What the command does to its matches. */
  public enum Purpose {
    CHANGE,
    DELETE,
    /**
     * For JSON.SET, which can add members. If the last name in the path does not exist yet, it
     * still counts as a match, with the value {@link Document#NONE}.
     */
    SET
  }

  private final Document document;
  private final PathParser path;
  private final Matches matches;
  private final PathSearch redis;
  private final Rows selected = new Rows(1);
  private Purpose purpose = Purpose.CHANGE;
  private boolean addsMembers;

  public ValkeySearch(Document document, PathParser path, Matches matches, PathSearch redis) {
    this.document = document;
    this.path = path;
    this.matches = matches;
    this.redis = redis;
  }

  /** Finds the matches of the parsed path in the open document. */
  public void run(Purpose searchPurpose) {
    purpose = searchPurpose;
    addsMembers = searchPurpose == Purpose.SET;
    if (!follow(path.query().first, redis.begin()) && searchPurpose == Purpose.SET) {
      matches.clear();
    }
  }

  /**
   * Evaluates the path by both valkey-json's and RedisJSON's rules, and fails if the matches
   * differ. Used when the source module is unknown.
   */
  public void runBoth(Purpose searchPurpose) {
    run(searchPurpose);
    selected.clear();
    for (int i = 0; i < matches.count(); i++) {
      selected.set(selected.add(), 0, matches.value(i));
    }
    redis.run();
    boolean agree = selected.count() == matches.count();
    for (int i = 0; agree && i < matches.count(); i++) {
      agree = selected.get(i, 0) == matches.value(i);
    }
    selected.clear();
    if (!agree) {
      throw Dialect.unknownDialect("what this path selects");
    }
  }

  private boolean follow(@Nullable Step segment, int node) {
    if (segment == null) {
      // valkey-json does not delete the root when a filter selects it.
      if (node != matches.root() || purpose != Purpose.DELETE) {
        matches.add(node);
      }
      return true;
    }
    if (segment.type == Step.Type.CHILD) {
      return select(segment, node);
    }
    addsMembers = false;
    if (document.kind(matches.valueOf(node)).isContainer()) {
      select(segment, node);
      children(null, segment, node);
    }
    return true;
  }

  private boolean select(Step segment, int node) {
    Step selector = Objects.requireNonNull(segment.first);
    Step rest = segment.next;
    Kind kind = document.kind(matches.valueOf(node));
    return switch (selector.type) {
      case NAME -> kind == Kind.OBJECT ? names(selector, rest, node) : purpose == Purpose.CHANGE;
      case INDEX -> kind == Kind.ARRAY && indexes(selector, rest, node);
      case SLICE -> kind == Kind.ARRAY && slice(selector, rest, node);
      case FILTER ->
          kind == Kind.ARRAY
              ? children(selector.first, rest, node)
              : filterSelf(selector, rest, node);
      // A wildcard before a filter is ignored.
      default ->
          isFilter(rest) ? follow(rest, node) : kind.isContainer() && children(null, rest, node);
    };
  }

  private static boolean isFilter(@Nullable Step segment) {
    return segment != null
        && segment.type == Step.Type.CHILD
        && Objects.requireNonNull(segment.first).type == Step.Type.FILTER;
  }

  private boolean filterSelf(Step filter, @Nullable Step rest, int node) {
    return !redis.holdsUnder(
            PathSearch.Rules.VALKEY_SELF, Objects.requireNonNull(filter.first), node)
        || follow(rest, node)
        || document.kind(matches.valueOf(node)) != Kind.OBJECT;
  }

  private boolean names(Step first, @Nullable Step rest, int node) {
    boolean isUnion = first.next != null;
    boolean succeeded = true;
    for (Step each = first; each != null && each.type == Step.Type.NAME; each = each.next) {
      int bytes = each.to - each.from;
      int name = document.member(matches.valueOf(node), path.text.address() + each.from, bytes);
      if (name != Document.NONE) {
        succeeded = visit(null, rest, node, name, name + bytes);
      } else if (addsMembers && !isUnion) {
        succeeded = rest == null && visit(null, null, node, Document.NONE, Document.NONE);
      }
    }
    return succeeded || isUnion;
  }

  private boolean indexes(Step first, @Nullable Step rest, int node) {
    int size = document.size(matches.valueOf(node));
    for (Step each = first; each != null && each.type == Step.Type.INDEX; each = each.next) {
      int index = each.from < 0 ? size + each.from : each.from;
      boolean isIgnored = first.next != null && (index < 0 || (size > 0 && index >= size));
      if (!isIgnored && !element(index, rest, node)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Selects an array slice. valkey-json computes the bounds in the same way for either direction:
   * even with a negative step, they default to 0 and the array's size.
   */
  private boolean slice(Step slice, @Nullable Step rest, int node) {
    int size = document.size(matches.valueOf(node));
    int to = PathSearch.bound(slice.to, size, 0, size);
    for (int index = PathSearch.bound(slice.from, size, 0, 0);
        slice.stride > 0 ? index < to : slice.stride < 0 && index > to;
        index += slice.stride) {
      element(index, rest, node);
    }
    return true;
  }

  private boolean element(int index, @Nullable Step rest, int node) {
    int value = index < 0 ? Document.NONE : document.element(matches.valueOf(node), index);
    return value != Document.NONE && visit(null, rest, node, ~index, value);
  }

  private boolean children(@Nullable Step condition, @Nullable Step rest, int node) {
    boolean isObject = document.kind(matches.valueOf(node)) == Kind.OBJECT;
    int index = 0;
    for (int child = document.firstChild(matches.valueOf(node)); child != Document.NONE; index++) {
      int value = isObject ? document.memberValue(child) : child;
      visit(condition, rest, node, isObject ? child : ~index, value);
      child = document.nextChild(value);
    }
    return true;
  }

  private boolean visit(
      @Nullable Step condition, @Nullable Step rest, int parent, int place, int value) {
    int found = matches.count();
    int node = matches.addNode(parent, place, value);
    boolean isSelected =
        condition == null || redis.holdsUnder(PathSearch.Rules.VALKEY_ELEMENT, condition, node);
    boolean succeeded = !isSelected || follow(rest, node);
    if (matches.count() == found) {
      matches.truncate(node, found);
    }
    return succeeded;
  }

  @Override
  public void close() {
    selected.close();
  }
}
