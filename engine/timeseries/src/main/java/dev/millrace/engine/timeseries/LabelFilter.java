package dev.millrace.engine.timeseries;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.struct.EntryVisitor;
import dev.millrace.engine.timeseries.store.LabelIndex;
import dev.millrace.engine.timeseries.store.Labels;
import dev.millrace.engine.timeseries.store.Name;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The expressions of a FILTER: {@code name=value} and {@code name=(a,b)}, their negations with
 * {@code !=}, {@code name=} for series without the label, and {@code name!=} for those with it.
 *
 * <p>Owned by: executor thread.
 */
final class LabelFilter {
  private static final int EXPRESSIONS_MAX = 1024;
  private static final CommandError MALFORMED = Arguments.error("failed parsing labels");

  private enum Values {
    ANY,
    ONE,
    LIST
  }

  /** Requires or excludes a label. The addresses point into the request. */
  private record Expression(
      boolean requires, long name, int nameLength, Values kind, long first, long end) {
    long endOf(long value) {
      return kind == Values.LIST ? Arguments.find(',', value, end) : end;
    }

    long hashOf(long value) {
      return LabelIndex.hash(name, nameLength, value, (int) (endOf(value) - value));
    }

    boolean holdsFor(long series) {
      for (long label = Labels.first(series); label != 0; label = Labels.next(series, label)) {
        if (Name.is(label, name, nameLength) && lists(Labels.value(label))) {
          return requires;
        }
      }
      return !requires;
    }

    boolean lists(long stored) {
      for (long value = first; value < end; value = endOf(value) + 1) {
        if (Name.is(stored, value, (int) (endOf(value) - value))) {
          return true;
        }
      }
      return kind == Values.ANY;
    }

    boolean isIndexed() {
      return requires && kind != Values.ANY;
    }
  }

  private final LabelIndex index;
  private final QueryLimits limits;
  private final List<Expression> expressions = new ArrayList<>();

  LabelFilter(LabelIndex index, QueryLimits limits) {
    this.index = index;
    this.limits = limits;
  }

  /** Parses the arguments {@code [first, end)}. */
  void parse(Call call, int first, int end) {
    if (end - first > EXPRESSIONS_MAX) {
      throw Arguments.error("FILTER takes at most " + EXPRESSIONS_MAX + " expressions");
    }
    expressions.clear();
    for (int i = first; i < end; i++) {
      expressions.add(expression(call.address(i), call.address(i) + call.length(i)));
    }
    if (expressions.stream().noneMatch(Expression::isIndexed)) {
      throw Arguments.error("please provide at least one matcher");
    }
  }

  private static Expression expression(long name, long end) {
    long equals = Arguments.find('=', name, end);
    if (equals == end) {
      throw MALFORMED;
    }
    boolean isNegated = equals > name && Memory.getByte(equals - 1) == '!';
    int nameLength = (int) (equals - name) - (isNegated ? 1 : 0);
    if (equals + 1 == end) {
      return new Expression(isNegated, name, nameLength, Values.ANY, end, end);
    }
    if (Memory.getByte(equals + 1) != '(') {
      return new Expression(!isNegated, name, nameLength, Values.ONE, equals + 1, end);
    }
    if (Memory.getByte(end - 1) != ')') {
      throw MALFORMED;
    }
    Expression list =
        new Expression(!isNegated, name, nameLength, Values.LIST, equals + 2, end - 1);
    for (long value = list.first;
        list.first < list.end && value <= list.end;
        value = list.endOf(value) + 1) {
      if (list.endOf(value) == value) {
        throw MALFORMED;
      }
    }
    return list;
  }

  /**
   * Visits the matching series, some perhaps twice. Examines only those of the most selective
   * expression.
   */
  void forEach(Database database, EntryVisitor visitor) {
    Expression driver =
        expressions.stream()
            .filter(Expression::isIndexed)
            .min(Comparator.comparingLong(each -> candidates(database, each)))
            .orElseThrow();
    expressions.remove(driver);
    for (long value = driver.first; value < driver.end; value = driver.endOf(value) + 1) {
      Expression one =
          new Expression(
              true, driver.name, driver.nameLength, Values.ONE, value, driver.endOf(value));
      index.forEach(
          database,
          driver.hashOf(value),
          series -> {
            if (one.holdsFor(series) && holdFor(series)) {
              visitor.visit(series);
            }
          });
    }
  }

  private boolean holdFor(long series) {
    limits.scanned(1);
    for (int i = 0; i < expressions.size(); i++) {
      Expression each = expressions.get(i);
      // Comparing eight bytes of a long list counts like decoding a sample.
      limits.scanned(1 + (each.end - each.first) / Long.BYTES);
      if (!each.holdsFor(series)) {
        return false;
      }
    }
    return true;
  }

  private long candidates(Database database, Expression expression) {
    long count = 0;
    for (long value = expression.first;
        value < expression.end;
        value = expression.endOf(value) + 1) {
      count += index.count(database, expression.hashOf(value));
    }
    return count;
  }
}
