package dev.millrace.engine.json;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.json.Changes.Action;
import dev.millrace.engine.json.document.Document;
import dev.millrace.engine.json.document.Kind;
import dev.millrace.engine.json.text.Text;
import dev.millrace.engine.memory.Decimal;
import java.util.function.IntConsumer;

/**
 * JSON.ARRAPPEND, JSON.ARRINSERT, JSON.ARRPOP and JSON.ARRTRIM.
 *
 * <p>Owned by: executor thread.
 */
final class ArrayChanges {
  private static final CommandError OUT_OF_BOUNDS = CommandError.ofData("ERR index out of bounds");

  private final Workspace work;
  private final Commit commit;
  private final Document document;
  private final Text results;

  // The arguments of the running command.
  private int valueCount;
  private long index;
  private long stop;

  ArrayChanges(Workspace work, Commit commit) {
    this.work = work;
    this.commit = commit;
    this.document = work.document;
    this.results = work.results.text;
  }

  /** Clamps an index to the array's bounds. A negative index counts from the end. */
  static int nearestIndex(long index, int size) {
    return Math.clamp(index < 0 ? size + index : index, 0, Math.max(0, size - 1));
  }

  CommandHandler append() {
    KindChange change = change("json.arrappend", match -> insert(match, true));
    return call -> {
      parse(call, 3);
      change.run(call, 2).reply(call, Results.Form.EXPANDED);
    };
  }

  CommandHandler insert() {
    KindChange change = change("json.arrinsert", match -> insert(match, false));
    return call -> {
      index = call.longArgument(3);
      parse(call, 4);
      change.run(call, 2).reply(call, Results.Form.EXPANDED);
    };
  }

  private KindChange change(String event, IntConsumer change) {
    return new KindChange(work, commit, Kind.ARRAY, event, change);
  }

  /**
   * Parses the path and the value arguments. The values are stored with a comma at each end, as
   * {@code ,a,b,}. An append then uses {@code ,a,b}, and an insert uses {@code a,b,}.
   */
  private void parse(Call call, int firstValue) {
    work.parsePath(call, 2);
    valueCount = call.argc() - firstValue;
    work.values.append(',');
    for (int i = firstValue; i < call.argc(); i++) {
      work.parseValue(call, i);
      work.values.append(',');
    }
  }

  private void insert(int match, boolean atEnd) {
    work.checkDepth(work.matches.depth(match) + 1);
    int array = work.matches.value(match);
    int size = document.size(array);
    long before = atEnd ? size : index < 0 ? size + index : index;
    boolean isLenient =
        before < 0 && size == 0 && work.dialect.isValkey("a negative index into an empty array");
    before = isLenient ? 0 : before;
    if (before < 0 || before > size) {
      throw OUT_OF_BOUNDS;
    }
    if (before == size) {
      work.edits.append(document.end(array) - 1, 0, work.values.length() - 1);
    } else {
      int element = document.element(array, (int) before);
      work.edits.replace(element, element, 1, work.values.length());
    }
    work.changes.add(isLenient ? Action.REWRITE : Action.REPEAT, work.matches.node(match));
    results.appendInteger(size + (long) valueCount);
  }

  CommandHandler pop() {
    KindChange change = change("json.arrpop", match -> pop(work.matches.node(match)));
    return call -> {
      boolean hasFormat =
          call.argc() > 3
              && call.is(2, Retrieval.FORMAT)
              && !Decimal.isLong(call.address(3), call.length(3));
      Results.Form form = hasFormat ? Retrieval.form(call, 3) : Results.Form.TEXT;
      if (hasFormat) {
        work.dialect.onlyRedis();
      }
      int path = hasFormat ? 4 : 2;
      JsonArguments.requireAtMost(call, path + 2);
      work.parsePath(call, path);
      index = path + 1 < call.argc() ? call.longArgument(path + 1) : -1;
      change.run(call, path).reply(call, form);
    };
  }

  private void pop(int node) {
    int array = work.matches.valueOf(node);
    int element = document.element(array, nearestIndex(index, document.size(array)));
    if (element != Document.NONE) {
      int end = document.end(element);
      document.copy(element, end, results);
      work.edits.remove(element, end);
      work.changes.add(Action.REPEAT, node);
    }
  }

  CommandHandler trim() {
    KindChange change = change("json.arrtrim", match -> trim(work.matches.node(match)));
    return call -> {
      work.parsePath(call, 2);
      index = call.longArgument(3);
      stop = call.longArgument(4);
      change.run(call, 2).reply(call, Results.Form.EXPANDED);
    };
  }

  private void trim(int node) {
    int array = work.matches.valueOf(node);
    int size = document.size(array);
    int first = nearestIndex(index, size);
    int last = nearestIndex(stop, size);
    int kept = size == 0 || index >= size ? 0 : Math.max(0, last - first + 1);
    // In valkey-json, a negative index does not count from the end. It means a position before the
    // first element.
    boolean differs = size > 0 && (stop < 0 ? kept > 0 : index < 0 && first > 0);
    if (differs && work.dialect.isValkey("a negative index in JSON.ARRTRIM")) {
      first = 0;
      kept = stop < 0 ? 0 : last + 1;
    }
    if (kept < size) {
      work.changes.add(Action.TRIM, node, kept == 0 ? size : first, last);
    }
    if (kept == 0 && size > 0) {
      work.edits.remove(array + 1, document.end(array) - 1);
    } else if (kept < size) {
      if (first > 0) {
        work.edits.remove(array + 1, document.element(array, first) - 1);
      }
      if (last < size - 1) {
        work.edits.remove(document.element(array, last + 1), document.end(array) - 1);
      }
    }
    results.appendInteger(kept);
  }
}
