package dev.millrace.tools.undo;

import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.offline.StreamChanges;
import dev.millrace.engine.offline.StreamChanges.Change;
import dev.millrace.tools.aof.StreamRange;
import dev.millrace.tools.terminal.Work;
import java.io.IOException;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Finds the selected commands in one stream, and the keys that they name.
 *
 * <p>Owned by: one thread.
 */
final class JobSearch implements StreamChanges.Visitor {
  private final Job job;
  private final JobStream stream;
  private boolean isUnitOpen;
  private @Nullable String refusal;

  JobSearch(Job job, JobStream stream) {
    this.job = job;
    this.stream = stream;
  }

  void run(CommandTable commands) throws IOException {
    StreamRange period = stream.period;
    if (period.segments().isEmpty()) {
      return;
    }
    // The period may end inside a transaction, but a segment does not.
    StreamRange range =
        new StreamRange(period.branch(), period.from(), period.segments().getLast().end());
    try (Work work = Work.begin("searching for the job", range.to() - range.start())) {
      range.readChanges(commands, this, work::advance);
    }
    if (refusal != null) {
      throw new IOException(refusal);
    }
    if (isUnitOpen) {
      throw new IOException(
          period.branch().address()
              + " ends inside a selected transaction. Stop the job, and run this again");
    }
  }

  @Override
  public void visit(Change change) throws IOException {
    if (stream.isInPeriod(change) && change.name().equals("cluster") && !job.hasSeveralShards()) {
      refuseImport(change);
    }
    if (!job.selects(stream, change)) {
      return;
    }
    if (stream.commands++ == 0) {
      stream.start = change.unit();
    }
    isUnitOpen = true;
    switch (change.name()) {
      case "flushall" -> addFlush(change, -1);
      case "flushdb" -> addFlush(change, change.database());
      case "swapdb" -> refuse(change, "Send the same SWAPDB again to take it back");
      case "eval", "evalsha" -> refuse(change, "The source has the script, and not its writes");
      default ->
          change.forEachKey((database, address, length) -> add(change, database, address, length));
    }
  }

  private void addFlush(Change change, int database) {
    stream.flushes.add(new JobStream.Flush(change.unit(), change.offset(), change.end(), database));
  }

  private void add(Change change, int database, long address, int length) {
    byte[] name = Memory.bytes(address, length);
    int slot = SlotHashing.slot(address, length);
    ChangedKey key = job.keys.changedIn(stream, change.unit(), database, name, slot);
    if (key != null) {
      key.isChosen |= change.isMove() || job.chosenKeys().matches(address, length);
      key.lastEnd = change.end();
      key.lastDeletion = ConflictSearch.mayBeExpiry(change) ? change.offset() : -1;
    }
  }

  private void refuse(Change change, String reason) {
    refusal =
        "cannot undo the %s at offset %d. %s. Leave it out by --command or by the period"
            .formatted(change.name().toUpperCase(Locale.ROOT), change.offset(), reason);
  }

  /** A stock server's import looks like writes that create keys. Only the other shard can tell. */
  private void refuseImport(Change change) {
    if (change.request().argc() > 1 && change.request().text(1).equalsIgnoreCase("syncslots")) {
      refusal =
          "slots were being migrated at offset %d. Give the backup of the whole cluster"
              .formatted(change.offset());
    }
  }

  @Override
  public void unitEnds(long offset) {
    if (isUnitOpen) {
      stream.end = offset;
      isUnitOpen = false;
    }
  }
}
