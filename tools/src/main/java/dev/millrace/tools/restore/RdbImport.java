package dev.millrace.tools.restore;

import dev.millrace.engine.offline.KeyBatches;
import dev.millrace.engine.offline.PastKeys;
import dev.millrace.engine.offline.RdbFile;
import dev.millrace.engine.snapshot.RdbReader;
import dev.millrace.tools.bucket.Progress;
import dev.millrace.tools.terminal.Work;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * {@code millrace restore FILE --into}: sends the keys of an RDB file to a running server. A first
 * pass checks the whole file, so one that is corrupt or has an unsupported type changes nothing.
 *
 * <p>Owned by: one thread.
 */
final class RdbImport {
  private final Path path;
  private final KeyChoice choice;
  private final KeyChoice.Matches matches;
  private final Consumer<String> report;
  private final Progress progress;
  private final Set<RestoredKeys.Turn> turns = EnumSet.noneOf(RestoredKeys.Turn.class);
  private long chosen;
  private int highestDatabase;
  private boolean hasCopyMarks;

  RdbImport(Path path, KeyChoice choice, Consumer<String> report) {
    this.path = path;
    this.choice = choice;
    this.matches = choice.new Matches();
    this.report = report;
    this.progress = new Progress(report);
  }

  /** Imports the file. The sender is null in a dry run. */
  void run(RestoredKeys restored, @Nullable KeySender sender) throws IOException {
    if (!Files.isRegularFile(path)) {
      throw new IOException(
          path + " is a pipe or a device, and cannot be read twice: save it to a file");
    }
    try (RdbFile file = new RdbFile(path)) {
      List<byte[]> libraries = check(file).libraries();
      if (sender != null) {
        sender.requireDatabase(highestDatabase);
      }
      for (RestoredKeys.Turn turn : turns) {
        pass(
            "restoring the keys",
            file,
            batch -> {
              batch.forEach(key -> restored.offer(key, turn));
              restored.flush();
              progress.add(1, _ -> "restoring: " + restored.count() + " of " + chosen + " keys");
            });
      }
      restored.printTotals("from " + path);
      if (sender != null && !libraries.isEmpty() && !choice.wantsOnlyKeys()) {
        sender.loadLibraries(libraries);
        report.accept("function libraries restored: " + libraries.size());
      }
      if (sender != null) {
        requireNoneEvicted(file, sender);
      }
    }
    if (chosen > 0 && restored.count() == 0) {
      throw new IOException(RestoredKeys.ALL_EXPIRED);
    }
  }

  /** The server may have evicted only keys that it had before, so a third pass looks for ours. */
  private void requireNoneEvicted(RdbFile file, KeySender sender) throws IOException {
    List<TargetServers.Evictions> evictions = sender.evictions();
    evictions.forEach(each -> report.accept(each.warning()));
    if (evictions.stream().noneMatch(each -> each.keys() > 0)) {
      return;
    }
    pass(
        "looking for evicted keys",
        file,
        batch -> {
          batch.forEach(key -> {
            if (choice.includesDatabase(key.database())) {
              sender.lookFor(key, choice.targetName(key.name()));
            }
          });
          sender.flush();
          long percent = file.percentRead();
          progress.add(1, _ -> "looking for evicted keys: " + percent + " %");
        });
    if (sender.missing() > 0) {
      throw new IOException(
          "the import is incomplete: %d unexpired keys of %s are missing, because the server has evicted keys. Raise its maxmemory, and import the file again"
              .formatted(sender.missing(), path));
    }
    report.accept("no unexpired key of the file is missing");
  }

  private KeyBatches.Metadata check(RdbFile file) throws IOException {
    KeyBatches.Metadata metadata =
        pass(
            "checking the file",
            file,
            batch -> {
              batch.forEach(this::count);
              long percent = file.percentRead();
              progress.add(1, _ -> "checking the file: " + percent + " %");
            });
    if (file.hasMoreData()) {
      throw new IOException(
          path
              + " has more data after its RDB, so nothing was restored. If it is an AOF, start a server on it");
    }
    if (hasCopyMarks
        || metadata.aux().keySet().stream()
            .anyMatch(name -> name.startsWith(RdbReader.SLOT_IMPORT_FIELD))) {
      throw new IOException(
          path
              + " was saved during a slot migration and has copies of another shard's keys, so nothing was restored. Export it again");
    }
    if (chosen > 0) {
      matches.requireUnambiguous();
    } else if (choice.isGiven()) {
      throw new IOException("no key of " + path + " matched, so nothing was restored");
    }
    return metadata;
  }

  private KeyBatches.Metadata pass(String activity, RdbFile file, KeyBatches.Target target)
      throws IOException {
    try (Work _ = Work.begin(activity, 100, file::percentRead)) {
      return KeyBatches.read(file, choice.selection(), target);
    }
  }

  private void count(PastKeys.PastKey key) {
    hasCopyMarks |= key.isCopyMark();
    if (choice.includesDatabase(key.database())) {
      matches.add(key.database(), key.name());
      turns.add(RestoredKeys.Turn.of(key));
      highestDatabase = Math.max(highestDatabase, key.database());
      chosen++;
    }
  }
}
