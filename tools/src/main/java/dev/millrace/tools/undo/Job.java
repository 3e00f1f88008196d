package dev.millrace.tools.undo;

import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.offline.KeySelection;
import dev.millrace.engine.offline.PastKeys;
import dev.millrace.engine.offline.PayloadComparison;
import dev.millrace.engine.offline.StreamChanges.Change;
import dev.millrace.engine.offline.StreamKeys;
import dev.millrace.tools.analysis.CommandChoice;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.RestorePoint;
import dev.millrace.tools.aof.StreamRange;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;

/**
 * The selected commands, and all that the source tells about the keys that they changed.
 *
 * <p>Owned by: one thread.
 */
final class Job {
  final CommandChoice choice;
  final List<JobStream> streams;
  final ChangedKeys keys = new ChangedKeys();

  /** The operator's word that several commands on one key are all the job's. */
  final boolean repeatsKeys;

  private final CommandChoice.Matcher matcher;

  Job(
      CommandChoice choice,
      CommandChoice.Matcher matcher,
      List<StreamRange> periods,
      boolean repeatsKeys) {
    this.choice = choice;
    this.matcher = matcher;
    this.streams = periods.stream().map(JobStream::new).toList();
    this.repeatsKeys = repeatsKeys;
    for (JobStream stream : streams) {
      streams.stream().filter(later -> later.continues(stream)).forEach(stream::noteSuccessor);
    }
  }

  /** Matches the keys that KEY stands for. */
  KeySelection.Filter chosenKeys() {
    return matcher.filter();
  }

  boolean selects(JobStream stream, Change change) throws IOException {
    return stream.isInPeriod(change)
        && choice.includesDatabase(change.name(), change.database())
        && matcher.matches(change.request());
  }

  boolean hasSeveralShards() {
    return !streams.getFirst().isOfSameShard(streams.getLast());
  }

  /** The streams that have selected commands. */
  List<JobStream> ownStreams() {
    return streams.stream().filter(stream -> stream.commands > 0).toList();
  }

  /** Reads the source. */
  void read(PayloadComparison values, Consumer<String> notes) throws IOException {
    try (StreamKeys table = new StreamKeys()) {
      for (JobStream stream : streams) {
        new JobSearch(this, stream).run(table.commands());
      }
      requireClearSelection(notes);
      for (JobStream stream : ownStreams()) {
        new JobReplay(this, stream).run();
      }
      for (JobStream stream : hasSeveralShards() ? streams : List.<JobStream>of()) {
        findKeysOfOtherShardsIn(stream);
      }
      findConflicts(table.commands(), values, notes);
    }
  }

  private void requireClearSelection(Consumer<String> notes) throws IOException {
    String ambiguity = matcher.ambiguity();
    if (ambiguity != null) {
      throw new IOException(ambiguity);
    }
    String unseen = matcher.unseenCommands();
    if (ownStreams().isEmpty()) {
      throw new IOException(
          (unseen == null ? "no command matched" : unseen)
              + ". `millrace history` lists the commands");
    }
    if (unseen != null) {
      notes.accept(unseen);
    }
  }

  /**
   * A stock server does not label the writes by which it imports a slot, so they may have been
   * selected as the creation of its keys. Another shard had those keys when the period began, or
   * has written them since.
   */
  private void findKeysOfOtherShardsIn(JobStream stream) throws IOException {
    Branch branch = stream.branch();
    List<ChangedKey> foreign =
        keys.all().stream().filter(key -> !key.stream.isOfSameShard(stream)).toList();
    if (foreign.isEmpty() || stream.period.from() > stream.period.to()) {
      return;
    }
    RestorePoint point =
        RestorePoint.verified(branch, branch.restorableFrom(stream.period.from()), null);
    try (PastKeys past = point.load(new KeySelection(null, ChangedKeys.namesOf(foreign)))) {
      for (ChangedKey key : foreign) {
        if (past.find(key.database, key.name) != null) {
          key.add(stream.sharesKey());
        }
      }
    }
  }

  private void findConflicts(
      CommandTable commands, PayloadComparison values, Consumer<String> notes) throws IOException {
    KeySelection changed = new KeySelection(null, ChangedKeys.namesOf(keys.all()));
    try (KeySelection.Filter names = changed.new Filter()) {
      for (JobStream stream : streams) {
        long from = stream.commands > 0 ? stream.start : Long.MAX_VALUE;
        if (ownStreams().stream().anyMatch(other -> other != stream)) {
          from = Math.min(from, stream.period.from());
        }
        StreamRange rest = new StreamRange(stream.branch(), from, stream.branch().end());
        rest.gaps()
            .forEach(gap ->
                notes.accept(
                    Branch.describe(gap) + ". Only the live values can show their writes"));
        if (!rest.isEmpty()) {
          new ConflictSearch(this, stream, rest, names, values).run(commands);
        }
      }
    }
    for (ChangedKey key : keys.all()) {
      if (key.isSwapped()) {
        key.add(new Conflict(Conflict.Kind.SWAPPED, Integer.toString(key.currentDatabase)));
      }
    }
  }
}
