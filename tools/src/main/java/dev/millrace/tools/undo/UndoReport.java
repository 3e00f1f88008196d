package dev.millrace.tools.undo;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.tools.aof.KeyText;
import dev.millrace.tools.aof.Moment;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Prints what an undo would do, or has done.
 *
 * @param onlyShard the source, if it is only one shard of the target
 */
record UndoReport(PrintWriter out, Job job, List<ChangedKey> keys, @Nullable String onlyShard) {
  /** Lists every key, and ends with the options that carry this out. */
  void printPlan(boolean hasFixedPeriod, boolean hasTarget) throws IOException {
    list(Outcome.RESTORE, "restore");
    list(Outcome.DELETE, "delete");
    list(Outcome.CONFLICT, "conflict");
    printTotals("to restore", "to delete");
    out.println(
        "note: the AOF does not record who wrote, so any client's command that matches counts as the job's");
    if (!hasTarget) {
      out.println("note: no live value was compared, because --into is not given");
    }
    printRemedies();
    out.println(
        "Nothing was changed. To undo the job, "
            + (hasFixedPeriod ? "" : "give the period as " + fixedPeriod() + ", and ")
            + (hasTarget ? "add --apply" : "add --into HOST:PORT --apply"));
  }

  /** Lists the keys that were left alone. */
  void printResult() {
    list(Outcome.CONFLICT, "conflict");
    printTotals("restored", "deleted");
    printRemedies();
  }

  private void list(Outcome outcome, String word) {
    for (ChangedKey key : keys) {
      if (key.outcome == outcome) {
        Conflict conflict = key.conflict();
        String reason =
            conflict == null ? "" : (outcome.isWrite() ? "overwrites: " : "") + conflict.describe();
        out.println(
            "%-8s  db %s  %s%s"
                .formatted(
                    word,
                    key.database,
                    KeyText.of(key.name),
                    reason.isEmpty() ? "" : "  # " + reason));
      }
    }
  }

  long count(Outcome outcome) {
    return keys.stream().filter(key -> key.outcome == outcome).count();
  }

  private void printTotals(String restored, String deleted) {
    long commands = job.streams.stream().mapToLong(stream -> stream.commands).sum();
    out.println("commands selected: " + commands);
    out.println("keys " + restored + ": " + count(Outcome.RESTORE));
    out.println("keys " + deleted + ": " + count(Outcome.DELETE));
    out.println("keys in conflict: " + count(Outcome.CONFLICT));
    out.println("keys already put back, unchanged or expired: " + count(Outcome.NOTHING_TO_DO));
    long overwritten =
        keys.stream().filter(key -> key.outcome.isWrite() && key.conflict() != null).count();
    if (overwritten > 0) {
      out.println("conflicts among the keys " + restored + " or " + deleted + ": " + overwritten);
    }
    if (!job.choice.keys().isAll()
        && job.streams.stream().anyMatch(stream -> !stream.flushes.isEmpty())) {
      out.println(
          "note: of the keys that a flush deleted, only those that KEY matches are put back");
    }
    if (onlyShard != null) {
      out.println(
          "left out: the job's commands on all shards but that of %s. Run undo on each other master's directory"
              .formatted(onlyShard));
    }
  }

  private void printRemedies() {
    if (hasConflict((_, conflict) -> conflict.cause() == Conflict.Kind.REPEATED)) {
      out.println("note: if the job itself writes a key more than once, add --repeated");
    }
    if (hasConflict((key, conflict) -> key.isChosen && conflict.kind().canBeOverwritten)) {
      out.println(
          "note: keys in conflict are left alone. --overwrite puts them back too, and discards their later writes");
    }
    if (hasConflict((key, conflict) -> !key.isChosen && conflict.kind().canBeOverwritten)) {
      out.println("note: --overwrite leaves alone the keys in conflict that KEY does not match");
    }
    if (hasConflict((key, _) -> key.gotTtlFromJob())) {
      out.println(
          "note: the job set a TTL on keys in conflict, so they may expire with their later writes, or have done so. Handle those first");
    }
  }

  private boolean hasConflict(BiPredicate<ChangedKey, Conflict> test) {
    for (ChangedKey key : keys) {
      Conflict conflict = key.conflict();
      if (key.outcome == Outcome.CONFLICT && conflict != null && test.test(key, conflict)) {
        return true;
      }
    }
    return false;
  }

  /** The options that select the same commands at any later time. */
  private String fixedPeriod() throws IOException {
    if (job.streams.size() == 1) {
      JobStream only = job.streams.getFirst();
      return "--from-offset %s --to-offset %s"
          .formatted(
              Math.max(only.start, only.period.from()), Math.min(only.end, only.period.to()));
    }
    LongSummaryStatistics times = new LongSummaryStatistics();
    for (JobStream stream : job.ownStreams()) {
      for (long offset : List.of(stream.start + 1, stream.end)) {
        TimeMark mark = stream.branch().times().firstFrom(offset);
        times.accept(mark == null ? System.currentTimeMillis() : mark.millis());
      }
    }
    return "--from '%s' --to '%s'".formatted(Moment.of(times.getMin()), Moment.of(times.getMax()));
  }
}
