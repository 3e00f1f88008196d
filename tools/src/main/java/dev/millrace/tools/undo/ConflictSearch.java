package dev.millrace.tools.undo;

import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.offline.KeySelection;
import dev.millrace.engine.offline.PayloadComparison;
import dev.millrace.engine.offline.StreamChanges;
import dev.millrace.engine.offline.StreamChanges.Change;
import dev.millrace.engine.protocol.Request;
import dev.millrace.tools.aof.CommandTimes;
import dev.millrace.tools.aof.KeyText;
import dev.millrace.tools.aof.StreamRange;
import dev.millrace.tools.terminal.Work;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Reads one stream from the job to its end, and judges each write to a key that the job changed.
 *
 * <p>Owned by: one thread.
 */
final class ConflictSearch implements StreamChanges.Visitor {
  private final Job job;
  private final JobStream stream;
  private final StreamRange range;
  private final KeySelection.Filter names;
  private final PayloadComparison values;
  private final CommandTimes times;

  /** The changed keys that the current command writes. */
  private final List<ChangedKey> written = new ArrayList<>();

  private final StreamChanges.KeyVisitor collect = this::collect;

  /**
   * Prepares the search.
   *
   * @param names matches the names of all changed keys
   */
  ConflictSearch(
      Job job,
      JobStream stream,
      StreamRange range,
      KeySelection.Filter names,
      PayloadComparison values)
      throws IOException {
    this.job = job;
    this.stream = stream;
    this.range = range;
    this.names = names;
    this.values = values;
    times = new CommandTimes(range.branch(), range.from());
  }

  /** A server replicates an expiry as the deletion of one key. */
  static boolean mayBeExpiry(Change change) {
    return change.isDeletion() && change.request().argc() == 2;
  }

  void run(CommandTable commands) throws IOException {
    try (Work work = Work.begin("searching for conflicts", range.to() - range.from())) {
      for (StreamRange run : range.runs()) {
        run.readChanges(commands, this, work::advance);
      }
    }
  }

  @Override
  public void visit(Change change) throws IOException {
    if (change.offset() < range.from()) {
      return;
    }
    written.clear();
    change.forEachKey(collect);
    if (change.namesNoKeys()) {
      job.keys.forEachChangedBy(change, written::add);
      written.removeIf(key -> !key.stream.isOfSameShard(stream));
    }
    if (written.isEmpty()) {
      return;
    }
    boolean isSelected = job.selects(stream, change);
    for (ChangedKey key : written) {
      judge(key, change, isSelected);
    }
    if (isSelected && change.isMove()) {
      written.removeIf(ChangedKey::isSwapped);
      if (written.size() > 1 && written.getFirst() != written.getLast()) {
        noteMove(written.getFirst(), written.getLast());
      }
    }
  }

  @Override
  public void visitImport(Change change) throws IOException {
    if (change.offset() >= range.from()) {
      written.clear();
      change.forEachKey(collect);
      written.forEach(key -> key.mayHaveMigrated = true);
    }
  }

  private void collect(int database, long address, int length) {
    if (names.matches(address, length)) {
      job.keys.forEachNowIn(database, Memory.bytes(address, length), written::add);
    }
  }

  private void judge(ChangedKey key, Change change, boolean isSelected) throws IOException {
    if (key.stream != stream) {
      key.mayHaveMigrated |= !key.stream.isOfSameShard(stream);
      if (!key.stream.continues(stream)) {
        noteOtherWrite(key, change, stream.continues(key.stream));
      }
    } else if (change.unit() < key.firstUnit) {
      return;
    } else if (isExpiry(key, change)) {
      key.after = null;
    } else if (!isSelected || key.isSwapped()) {
      noteOtherWrite(key, change, change.offset() >= key.lastEnd);
    } else if (change.unit() > key.firstUnit && !job.repeatsKeys) {
      note(key, Conflict.Kind.REPEATED, change);
    }
  }

  /** An expiry after the job is no client's write. The job may even have caused it. */
  private boolean isExpiry(ChangedKey key, Change change) {
    if (!mayBeExpiry(change) || key.hasAtLeast(Conflict.Kind.WRITTEN)) {
      return false;
    }
    long expireAt = 0;
    if (change.offset() == key.lastDeletion) {
      expireAt = key.expiryBeforeDeletion;
    } else if (change.offset() >= key.lastEnd && key.after != null) {
      expireAt = key.after.expireAtMillis();
    }
    return expireAt != 0 && times.isFrom(change.end(), expireAt);
  }

  private void noteOtherWrite(ChangedKey key, Change change, boolean isAfterJob)
      throws IOException {
    if (isAfterJob && change.offset() >= stream.lostFrom) {
      return;
    }
    if (isAfterJob && change.name().equals("swapdb")) {
      job.keys.follow(change, key);
      return;
    }
    note(key, Conflict.Kind.WRITTEN, change);
    if (isAfterJob && !stream.wasReplaced) {
      key.wasDeletedLater |= change.isDeletion();
      key.wasRestoredLater |= change.name().equals("restore") && putsBack(key, change.request());
    }
  }

  private boolean putsBack(ChangedKey key, Request restore) throws IOException {
    KeyValue before = key.before;
    return before != null
        && restore.text(2).equals(Long.toString(before.expireAtMillis()))
        && values.areEqual(before.payload(), restore.bytes(3));
  }

  private void note(ChangedKey key, Conflict.Kind kind, Change change) {
    if (!key.hasAtLeast(kind)) {
      byte[] name = change.name().toUpperCase(Locale.ROOT).getBytes(StandardCharsets.ISO_8859_1);
      String where = key.stream == stream ? "" : " of " + stream.branch().address();
      key.add(new Conflict(kind, KeyText.of(name) + " at offset " + change.offset() + where));
    }
  }

  private static void noteMove(ChangedKey giver, ChangedKey receiver) {
    giver.addReceiver(receiver);
    // The job may have carried another client's write along.
    giver.passConflictTo(receiver);
  }
}
