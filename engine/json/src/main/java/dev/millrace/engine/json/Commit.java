package dev.millrace.engine.json;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.config.KeyspaceEvents;
import dev.millrace.engine.json.document.Document;
import dev.millrace.engine.json.document.Order;
import java.util.function.IntConsumer;

/**
 * Sorts the path matches of a JSON write command, and applies the command's edits.
 *
 * <p>Owned by: executor thread.
 */
final class Commit {
  private static final CommandError REPEATED =
      new CommandError("ERR the JSON path matches a value more than once");

  /** The path matches in document order. Valid after {@link #sortMatches}. */
  final Order sorted;

  private final Workspace work;

  Commit(Workspace work) {
    this.work = work;
    this.sorted = work.sorted;
  }

  /** Sorts the latest matches into document order. */
  void sortMatches() {
    sorted.clear();
    for (int i = 0; i < work.matches.count(); i++) {
      sorted.add(work.matches.value(i), i);
    }
    sorted.sort();
  }

  /**
   * Whether the path matches the same value more than once. That is allowed only in a write
   * replicated from valkey-json, which changes the value only once.
   *
   * @throws CommandError if any other write has a repeated match
   */
  boolean hasRepeatedMatches() {
    for (int rank = 1; rank < sorted.count(); rank++) {
      if (sorted.position(rank) == sorted.position(rank - 1)) {
        if (work.dialect.isValkey("a value that is matched twice")) {
          return true;
        }
        throw REPEATED;
      }
    }
    return false;
  }

  /** Plans a change for each outermost match. Returns false if any match is nested in another. */
  boolean planOutermost(IntConsumer change) {
    sortMatches();
    boolean areDisjoint = true;
    int start = Document.NONE;
    int end = 0;
    for (int rank = 0; rank < sorted.count(); rank++) {
      if (sorted.position(rank) >= end) {
        start = sorted.position(rank);
        change.accept(sorted.index(rank));
        end = rank + 1 < sorted.count() ? work.document.end(start) : end;
      }
      areDisjoint &= sorted.position(rank) == start;
    }
    return areDisjoint;
  }

  /**
   * Applies and propagates the edits, if there are any.
   *
   * @param path the index of the path argument. Options before the path need not be propagated,
   *     because they affect only the reply.
   */
  void apply(Call call, long entry, int key, int path, String event) {
    if (work.edits.size() > 0) {
      work.propagation.prepare(call, entry);
      long changed = work.type.edit(call.database(), entry, call.keyHash(key), work.edits);
      work.propagation.emit(call, changed, key, path);
      announce(call, key, event);
    }
  }

  /** Tells watchers, tracking clients and subscribers that a key's document has changed. */
  static void announce(Call call, int key, String event) {
    call.keyChanged(key);
    call.notify(KeyspaceEvents.MODULE, event, key);
    call.changed();
  }
}
