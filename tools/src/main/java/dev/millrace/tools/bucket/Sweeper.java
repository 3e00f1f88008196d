package dev.millrace.tools.bucket;

import dev.millrace.tools.store.StoreException;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Deletes obsolete objects from a bucket: orphans left by earlier writers, and objects on the
 * catalog's trash list. Trash is deleted only after a grace period, so that running restores can
 * finish. Deleting is safe even after another writer has taken over, because no later catalog
 * references a dropped object.
 *
 * <p>Owned by: the thread that owns the {@link CatalogWriter}.
 */
public final class Sweeper {
  private static final int STEP_OBJECTS = 32;
  private static final Duration RETRY = Duration.ofMinutes(10);

  private record Sweep(Map<String, Long> due, Queue<String> toDelete) {}

  private final CatalogWriter writer;
  private final Duration grace;
  private final InstantSource clock;
  private final Consumer<String> report;
  private @Nullable Sweep sweep;
  private long notBeforeMillis;

  /**
   * Creates a sweeper.
   *
   * @param report receives an error message when a deletion fails
   */
  public Sweeper(
      CatalogWriter writer, Duration grace, InstantSource clock, Consumer<String> report) {
    this.writer = writer;
    this.grace = grace;
    this.clock = clock;
    this.report = report;
  }

  /**
   * Runs one short step, so that uploads never wait long; returns false if there was nothing to do.
   */
  public boolean step() throws IOException {
    Sweep current = sweep;
    if (current == null) {
      sweep = plan();
      return sweep != null;
    }
    if (current.toDelete.isEmpty()) {
      finish(current.due, "", grace);
      return true;
    }
    Contents contents = writer.contents();
    Bucket bucket = contents.bucket();
    List<Transfers.Task> deletes = new ArrayList<>();
    for (String name : current.toDelete.stream().limit(STEP_OBJECTS).toList()) {
      deletes.add(() -> {
        bucket.store().delete(bucket.prefix() + name);
        contents.objects().remove(name);
      });
    }
    try {
      bucket.transfers().runAll(deletes);
      deletes.forEach(_ -> current.toDelete.remove());
    } catch (StoreException e) {
      report.accept("cannot delete old objects, retrying in 10 minutes: " + e.getMessage());
      finish(Map.of(), String.valueOf(e.getMessage()), RETRY);
    }
    return true;
  }

  /**
   * Ends the sweep, and records its result in the catalog. If that write fails, the next sweep
   * makes up for it.
   *
   * @param emptied the trash entries whose objects were deleted
   * @param failure why a deletion failed; empty if none did
   */
  private void finish(Map<String, Long> emptied, String failure, Duration pause)
      throws IOException {
    sweep = null;
    notBeforeMillis = clock.millis() + pause.toMillis();
    writer.update(catalog -> catalog.afterSweep(emptied, failure));
  }

  private @Nullable Sweep plan() throws IOException {
    long now = clock.millis();
    Map<String, Long> due = new TreeMap<>(writer.contents().catalog().trash());
    due.values().removeIf(since -> now - since < grace.toMillis());
    if (due.isEmpty() || now < notBeforeMillis) {
      return null;
    }
    Catalog catalog = writer.contents().catalogWithTails();
    Set<String> used = catalog.files().map(StoredFile::stem).collect(Collectors.toSet());
    Queue<String> toDelete = new ArrayDeque<>();
    for (String name : new TreeMap<>(writer.contents().bucket().list()).keySet()) {
      StoredFile.ObjectName object = StoredFile.ObjectName.parse(name).orElse(null);
      if (object != null && !used.contains(object.stem())) {
        List<String> entries = catalog.trash().keySet().stream().filter(name::startsWith).toList();
        if (entries.isEmpty()
            ? object.generation() < catalog.generation()
            : due.keySet().containsAll(entries)) {
          toDelete.add(name);
        }
      }
    }
    return new Sweep(due, toDelete);
  }
}
