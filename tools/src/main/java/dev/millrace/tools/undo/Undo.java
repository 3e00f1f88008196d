package dev.millrace.tools.undo;

import dev.millrace.tools.terminal.Work;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The rules that decide what happens to each changed key, and in which order.
 *
 * @param overwrites whether the operator has asked to overwrite the keys in conflict
 */
record Undo(boolean overwrites) {
  /** Where the keys are put back. */
  @FunctionalInterface
  interface Target {
    /** Gives each key its {@link ChangedKey#outcome}, and carries that out if it {@code writes}. */
    void settle(List<ChangedKey> keys, boolean writes, Work work) throws IOException;
  }

  /**
   * Settles all keys. One that gave data to another, as by RENAME, comes before that one, so that
   * neither a conflict nor an interruption leaves the data in none of them.
   */
  void run(List<ChangedKey> keys, Target target, boolean writes) throws IOException {
    try (Work work = Work.begin(writes ? "undoing" : "comparing the keys", keys.size())) {
      List<ChangedKey> ready = keys.stream().filter(key -> key.givers == 0).toList();
      while (!ready.isEmpty()) {
        // Deletions come first, because a server at its maxmemory refuses every RESTORE.
        target.settle(ready.stream().filter(key -> key.before == null).toList(), writes, work);
        target.settle(ready.stream().filter(key -> key.before != null).toList(), writes, work);
        ready = released(ready);
      }
      // Keys that exchanged data have no such order, so all are compared before any is written.
      List<ChangedKey> rest = keys.stream().filter(key -> key.givers > 0).toList();
      target.settle(rest, false, work);
      spreadConflicts(rest);
      target.settle(rest, writes, work);
    }
  }

  /** Returns the keys that have waited only for these. */
  private static List<ChangedKey> released(List<ChangedKey> settled) {
    List<ChangedKey> ready = new ArrayList<>();
    for (ChangedKey giver : settled) {
      for (ChangedKey receiver : giver.receivers()) {
        if (giver.outcome == Outcome.CONFLICT) {
          giver.passConflictTo(receiver);
        }
        if (--receiver.givers == 0) {
          ready.add(receiver);
        }
      }
    }
    return ready;
  }

  private static void spreadConflicts(List<ChangedKey> keys) {
    List<ChangedKey> givers = new ArrayList<>(keys);
    givers.removeIf(key -> key.outcome != Outcome.CONFLICT);
    while (!givers.isEmpty()) {
      ChangedKey giver = givers.removeLast();
      for (ChangedKey receiver : giver.receivers()) {
        if (receiver.outcome.isWrite()) {
          giver.passConflictTo(receiver);
          receiver.outcome = Outcome.CONFLICT;
          givers.add(receiver);
        }
      }
    }
  }

  /** Whether a write to this key must fail if its live value changes after it was read. */
  boolean needsWatch(ChangedKey key) {
    return !mayOverwrite(key) && key.conflict() == null;
  }

  /** A command may name keys that the operator has not asked for. */
  private boolean mayOverwrite(ChangedKey key) {
    return overwrites && key.isChosen;
  }

  /** Decides on a key, and notes a conflict that only its live value shows. */
  Outcome judge(ChangedKey key, Sighting live, long nowMillis) {
    if (key.hasAtLeast(Conflict.Kind.SEVERAL_STREAMS)) {
      return Outcome.CONFLICT;
    }
    boolean shouldExist = KeyValue.existsAt(key.before, nowMillis);
    if (live.isAsBefore(key, nowMillis) || (!shouldExist && key.after == null)) {
      return Outcome.NOTHING_TO_DO;
    }
    boolean isAsAfter = live.isAsAfter(key, nowMillis);
    if (shouldExist ? key.wasRestoredLater : key.wasDeletedLater && !key.mayHaveMigrated) {
      // It was put back, as by an interrupted run, so the writes since then owe nothing to the job.
      if (!isAsAfter) {
        return Outcome.NOTHING_TO_DO;
      }
      String remedy = shouldExist ? "only `restore --key` replaces it" : "send DEL to remove it";
      key.add(new Conflict(Conflict.Kind.RETURNED, remedy));
    } else if (!isAsAfter) {
      key.add(new Conflict(Conflict.Kind.DIFFERS));
    }
    Conflict conflict = key.conflict();
    if (conflict != null && !(mayOverwrite(key) && conflict.kind().canBeOverwritten)) {
      return Outcome.CONFLICT;
    }
    return shouldExist ? Outcome.RESTORE : Outcome.DELETE;
  }
}
