package dev.millrace.engine.json;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.json.Changes.Action;
import dev.millrace.engine.json.document.Document;
import dev.millrace.engine.json.document.Kind;
import dev.millrace.engine.json.path.JsonDialect;
import dev.millrace.engine.json.path.ValkeySearch;
import dev.millrace.engine.json.text.Numbers;
import java.util.function.IntConsumer;

/**
 * JSON.DEL, JSON.FORGET and JSON.CLEAR.
 *
 * <p>Owned by: executor thread.
 */
final class Removal {
  static final int EMPTY_CONTAINER_BYTES = 2;

  private final Workspace work;
  private final Commit commit;
  private final Document document;
  private final IntConsumer remove = this::remove;
  private final IntConsumer empty = this::empty;

  Removal(Workspace work, Commit commit) {
    this.work = work;
    this.commit = commit;
    this.document = work.document;
  }

  /** As in Redis 8.8, deleting the root's last child also deletes the key. */
  void delete(Call call) {
    JsonArguments.requireAtMost(call, 3);
    work.parsePath(call, 2);
    long entry = work.findForWrite(call, 1);
    if (entry == 0 && call.isReplayed()) {
      throw Workspace.NO_KEY;
    }
    int deleted = entry == 0 ? 0 : 1;
    boolean isGone = entry != 0;
    if (entry != 0 && !work.path.isRoot()) {
      work.open(entry);
      work.searchFor(ValkeySearch.Purpose.DELETE);
      commit.planOutermost(remove);
      deleted = work.changes.count();
      isGone =
          deleted > 0
              && work.type.lengthAfter(entry, work.edits) == EMPTY_CONTAINER_BYTES
              && work.dialect.resolve("deleting the last child of the root") == JsonDialect.REDIS;
      if (!isGone) {
        commit.apply(call, entry, 1, 2, "json.del");
      }
    }
    if (isGone) {
      call.database().delete(entry, call.keyHash(1));
      call.effect(2).argument("json.del").argument(call.address(1), call.length(1));
      Commit.announce(call, 1, "json.del");
    }
    call.reply().integer(deleted);
  }

  private void remove(int match) {
    work.edits.remove(work.matches.child(match), document.end(work.matches.value(match)));
    work.changes.add(Action.DELETE, work.matches.node(match));
  }

  void clear(Call call) {
    JsonArguments.requireAtMost(call, 3);
    work.parsePath(call, 2);
    long entry = work.findForWrite(call, 1);
    if (entry == 0) {
      throw Workspace.NO_KEY;
    }
    work.open(entry);
    work.search();
    commit.planOutermost(empty);
    commit.apply(call, entry, 1, 2, "json.clear");
    call.reply().integer(work.changes.count());
  }

  /** Empties a container, and sets a number to 0. valkey-json also clears strings and booleans. */
  private void empty(int match) {
    int value = work.matches.value(match);
    if (document.firstChild(value) != Document.NONE) {
      work.edits.remove(value + 1, document.end(value) - 1);
      work.changes.add(Action.REPEAT, work.matches.node(match));
      return;
    }
    int bytes = document.end(value) - value;
    long address = document.address(value);
    Kind kind = document.kind(value);
    if (kind == Kind.NUMBER && work.numbers.value(address, address + bytes) != 0) {
      boolean staysDouble =
          !Numbers.isInteger(address, address + bytes)
              && work.dialect.isValkey("clearing a double");
      set(match, staysDouble ? "0.0" : "0");
    } else if (kind == Kind.STRING && bytes > 2 && work.dialect.isValkey("clearing a string")) {
      set(match, "\"\"");
    } else if (document.at(value) == 't' && work.dialect.isValkey("clearing a boolean")) {
      set(match, "false");
    }
  }

  private void set(int match, String text) {
    int from = work.values.length();
    work.values.append(text);
    work.set(work.matches.node(match), from, work.values.length());
  }
}
