package dev.millrace.engine.json;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.json.document.Kind;
import java.util.function.IntConsumer;

/**
 * Runs a write command on every matched value of one JSON type. For a JSONPath, the reply is an
 * array with a null for each match of another type. For a legacy path, the reply is the last
 * result, or an error if there is none.
 *
 * <p>Owned by: executor thread.
 */
final class KindChange {
  private final Workspace work;
  private final Commit commit;
  private final Kind kind;
  private final String event;
  private final IntConsumer change;
  private int last;

  /**
   * Creates the command. The callback is run for each match of the right type: it plans the edits
   * for that match and appends the result.
   */
  KindChange(Workspace work, Commit commit, Kind kind, String event, IntConsumer change) {
    this.work = work;
    this.commit = commit;
    this.kind = kind;
    this.event = event;
    this.change = change;
  }

  /** Applies the change at the already parsed path; {@code path} is its argument index. */
  KindChange run(Call call, int path) {
    long entry = work.findForWrite(call, 1);
    if (entry == 0) {
      throw Workspace.NO_KEY;
    }
    work.open(entry);
    int count = work.search();
    commit.sortMatches();
    boolean repeats = commit.hasRepeatedMatches();
    if (kind == Kind.ARRAY && count > 1) {
      checkElementsOfMatches();
    }
    last = -1;
    for (int i = 0; i < count; i++) {
      int value = work.matches.value(i);
      if (work.document.kind(value) == kind
          && (!repeats || commit.sorted.index(commit.sorted.rankOf(value)) == i)) {
        change.accept(i);
        last = i;
      }
      work.results.add();
    }
    if (last < 0 && work.path.isLegacy() && (kind != Kind.NUMBER || call.reply().protocol() == 2)) {
      throw CommandError.ofData(
          "ERR Path does not exist or "
              + switch (kind) {
                case NUMBER -> "does not contains a number";
                case BOOLEAN -> "not a bool";
                case ARRAY -> "not an array";
                default -> "not a " + kind.typeName();
              });
    }
    commit.apply(call, entry, 1, path, event);
    return this;
  }

  /**
   * Refuses a write replicated from valkey-json if its path matches both an array and elements of
   * that array. valkey-json follows stale pointers in that case, so its result cannot be
   * reproduced.
   */
  private void checkElementsOfMatches() {
    for (int i = 0; i < work.matches.count(); i++) {
      int parent = work.matches.valueOf(work.matches.parentOf(work.matches.node(i)));
      boolean isElement =
          work.matches.depth(i) > 0 && work.matches.child(i) == work.matches.value(i);
      if (isElement && commit.sorted.contains(parent)) {
        work.dialect.refuseValkey("a path that matches an array and its elements");
      }
    }
  }

  void reply(Call call, Results.Form form) {
    if (work.path.isLegacy()) {
      work.results.reply(call.reply(), last, form);
    } else {
      work.results.replyAll(call.reply(), form);
    }
  }
}
