package dev.millrace.engine.json;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.json.document.Document;
import dev.millrace.engine.json.document.Kind;
import dev.millrace.engine.json.text.Numbers;
import dev.millrace.engine.json.text.Text;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The read commands that report each matched value's type, length, member names or size. For a
 * JSONPath, the reply is an array with a null for each match of the wrong type. For a legacy path,
 * the reply is the first match's result.
 *
 * <p>Owned by: executor thread.
 */
final class Inspection {
  private final Workspace work;
  private final Document document;
  private final Text out;
  private final Document wanted;
  private final IntConsumer typeName = this::typeName;
  private final IntConsumer textBytes = this::textBytes;
  private final IntConsumer indexOf = this::indexOf;

  // The range that the running JSON.ARRINDEX searches.
  private long start;
  private long stop;

  Inspection(Workspace work) {
    this.work = work;
    this.document = work.document;
    this.out = work.results.text;
    this.wanted = new Document(work.budget);
  }

  CommandHandler stringLength() {
    return of(
        Kind.STRING,
        value ->
            out.appendInteger(
                work.stringLength(document.address(value), document.end(value) - value)));
  }

  CommandHandler size(Kind kind) {
    return of(kind, value -> out.appendInteger(document.size(value)));
  }

  CommandHandler names() {
    return of(Kind.OBJECT, this::names);
  }

  private CommandHandler of(Kind kind, IntConsumer result) {
    return call -> {
      JsonArguments.requireAtMost(call, 3);
      work.parsePath(call, 2);
      long entry = work.find(call, 1);
      if (entry == 0 && !work.path.isLegacy()) {
        throw Workspace.NO_KEY;
      }
      // As in RedisJSON, an unmatched legacy path is an error, except in JSON.OBJLEN and
      // JSON.OBJKEYS.
      if (!collect(entry, kind, result) && entry != 0 && kind != Kind.OBJECT) {
        throw Workspace.NO_PATH;
      }
      reply(call);
    };
  }

  /** Computes the results; false if a legacy path has no match. */
  private boolean collect(long entry, @Nullable Kind kind, IntConsumer result) {
    if (entry != 0) {
      work.open(entry);
    }
    boolean isLegacy = work.path.isLegacy();
    int count = entry == 0 ? 0 : work.search();
    for (int i = 0; i < (isLegacy ? Math.min(1, count) : count); i++) {
      int value = work.matches.value(i);
      if (kind == null || document.kind(value) == kind) {
        result.accept(value);
      } else if (isLegacy) {
        throw Workspace.wrongKind(kind);
      }
      work.results.add();
    }
    return count > 0 || !isLegacy;
  }

  private void reply(Call call) {
    if (!work.path.isLegacy()) {
      work.results.replyAll(call.reply(), Results.Form.EXPANDED);
    } else if (work.results.count() == 0) {
      call.reply().nullBulk();
    } else {
      work.results.reply(call.reply(), 0, Results.Form.EXPANDED);
    }
  }

  private void names(int object) {
    out.append('[');
    for (int name = document.firstChild(object);
        name != Document.NONE;
        name = document.nextChild(document.memberValue(name))) {
      out.append(name == object + 1 ? "" : ",");
      document.copy(name, out);
    }
    out.append(']');
  }

  void type(Call call) {
    JsonArguments.requireAtMost(call, 3);
    work.parsePath(call, 2);
    long entry = work.find(call, 1);
    collect(entry, null, typeName);
    if (call.reply().protocol() == 3) {
      call.reply().array(1);
    }
    if (entry == 0) {
      call.reply().nullBulk();
    } else {
      reply(call);
    }
  }

  private void typeName(int value) {
    Kind kind = document.kind(value);
    long address = document.address(value);
    boolean isInteger =
        kind == Kind.NUMBER && Numbers.isInteger(address, address + document.end(value) - value);
    out.append('"');
    out.append(isInteger ? "integer" : kind.typeName());
    out.append('"');
  }

  /**
   * JSON.DEBUG MEMORY: reports the length of a value's JSON text, which approximates its memory
   * use.
   */
  void memory(Call call) {
    JsonArguments.requireAtMost(call, 4);
    work.parsePath(call, 3);
    long entry = work.find(call, 2);
    if (collect(entry, null, textBytes)) {
      reply(call);
    } else if (entry == 0) {
      call.reply().integer(0);
    } else {
      throw Workspace.NO_PATH;
    }
  }

  private void textBytes(int value) {
    out.appendInteger(document.end(value) - (long) value);
  }

  void indexOf(Call call) {
    JsonArguments.requireAtMost(call, 6);
    work.parsePath(call, 2);
    work.parseValue(call, 3);
    wanted.open(work.values.address(), work.values.length());
    start = call.argc() > 4 ? call.longArgument(4) : 0;
    stop = call.argc() > 5 ? call.longArgument(5) : 0;
    long entry = work.find(call, 1);
    if (entry == 0 || !collect(entry, Kind.ARRAY, indexOf)) {
      throw Workspace.NO_PATH;
    }
    reply(call);
  }

  /**
   * Searches one array. The start index is clamped; the stop index is exclusive, and 0 means the
   * end.
   */
  private void indexOf(int array) {
    int size = document.size(array);
    int index = ArrayChanges.nearestIndex(start, size);
    long end = stop <= 0 ? size + stop : stop;
    int element = document.element(array, index);
    while (element != Document.NONE
        && index < end
        && !work.comparisons.areEqual(wanted, 0, document, element)) {
      element = document.nextChild(element);
      index++;
    }
    out.appendInteger(element == Document.NONE || index >= end ? -1 : index);
  }
}
