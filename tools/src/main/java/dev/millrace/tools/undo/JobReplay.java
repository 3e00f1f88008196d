package dev.millrace.tools.undo;

import dev.millrace.engine.offline.KeySelection;
import dev.millrace.engine.offline.PastKeys;
import dev.millrace.engine.offline.PastKeys.PastKey;
import dev.millrace.tools.aof.KeyText;
import dev.millrace.tools.aof.LiveFiles;
import dev.millrace.tools.aof.RestorePoint;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Replays one stream up to the end of the job, and copies each changed key just before the job's
 * first command on it, and just after the last. It also finds the keys that a flush deleted.
 *
 * <p>Owned by: one thread.
 */
final class JobReplay {
  /** What to do when the replay has reached an offset. It must bear being repeated. */
  private record Probe(long offset, Action action) {}

  @FunctionalInterface
  private interface Action {
    void run(PastKeys keys) throws IOException;
  }

  private final Job job;
  private final JobStream stream;
  private final List<Probe> probes = new ArrayList<>();

  JobReplay(Job job, JobStream stream) {
    this.job = job;
    this.stream = stream;
  }

  void run() throws IOException {
    List<ChangedKey> named = job.keys.all().stream().filter(key -> key.stream == stream).toList();
    named.forEach(this::addProbes);
    stream.flushes.forEach(this::addProbes);
    // The sort is stable, so a flush comes after the command that ends where it begins.
    probes.sort(Comparator.comparingLong(Probe::offset));
    List<byte[]> names = ChangedKeys.namesOf(named);
    KeySelection selection =
        stream.flushes.isEmpty() ? new KeySelection(null, names) : job.choice.keys().and(names);
    try (LiveFiles files = new LiveFiles()) {
      RestorePoint point = RestorePoint.spanning(stream.branch(), stream.start, stream.end);
      point.holdIn(files);
      point.observe(selection, Pass::new);
    }
  }

  private final class Pass implements PastKeys.Observer {
    private int next;

    @Override
    public void reached(long offset, PastKeys keys) throws IOException {
      while (next < probes.size() && probes.get(next).offset <= offset) {
        probes.get(next++).action.run(keys);
      }
    }
  }

  private void addProbes(ChangedKey key) {
    long unit = key.firstUnit;
    probes.add(new Probe(unit, keys -> copyBefore(key, unit, keys.find(key.database, key.name))));
    if (key.lastDeletion > unit) {
      probes.add(
          new Probe(
              key.lastDeletion,
              keys -> {
                PastKey found = keys.find(key.database, key.name);
                key.expiryBeforeDeletion = found == null ? 0 : found.expireAtMillis();
              }));
    }
    probes.add(
        new Probe(key.lastEnd, keys -> key.after = copy(key, keys.find(key.database, key.name))));
  }

  private void addProbes(JobStream.Flush flush) {
    PastKeys.Reader before =
        found -> {
          ChangedKey key =
              job.keys.changedIn(
                  stream, flush.unit(), found.database(), found.name(), found.slot());
          if (key != null) {
            key.isChosen |= found.isIn(job.chosenKeys());
            copyBefore(key, flush.unit(), found);
          }
        };
    PastKeys.Reader after =
        found -> {
          ChangedKey key = job.keys.find(found.database(), found.name());
          if (key != null && key.stream == stream) {
            key.after = null;
            key.lastEnd = Math.max(key.lastEnd, flush.end());
          }
        };
    probes.add(new Probe(flush.unit(), keys -> forEachFlushed(flush, keys, before)));
    probes.add(new Probe(flush.offset(), keys -> forEachFlushed(flush, keys, after)));
  }

  private void forEachFlushed(JobStream.Flush flush, PastKeys keys, PastKeys.Reader reader)
      throws IOException {
    for (int database : keys.databases()) {
      if (flush.database() < 0
          ? job.choice.includesDatabase(database)
          : flush.database() == database) {
        keys.forEach(
            database,
            key -> {
              if (!key.isCopyMark()
                  && (key.isIn(job.chosenKeys()) || job.keys.find(database, key.name()) != null)) {
                reader.accept(key);
              }
            });
      }
    }
  }

  private static void copyBefore(ChangedKey key, long unit, @Nullable PastKey found)
      throws IOException {
    // An earlier flush may have turned out to be the first change.
    if (key.firstUnit == unit) {
      key.before = copy(key, found);
    }
  }

  /** A rule writes keys that no command names, so the stream cannot show the conflicts of those. */
  private static @Nullable KeyValue copy(ChangedKey key, @Nullable PastKey found)
      throws IOException {
    for (byte[] linked : found == null ? List.<byte[]>of() : found.linkedKeys()) {
      key.add(new Conflict(Conflict.Kind.LINKED, "'" + KeyText.of(linked) + "'"));
    }
    return KeyValue.of(found);
  }
}
