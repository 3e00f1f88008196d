package dev.millrace.tools.bucket;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.tools.store.ObjectStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * A listing of the backup of one server or shard in a bucket, taken at one moment. Thread-safe.
 *
 * @param version the catalog's version; null if there is no catalog yet
 * @param tails the incremental uploads that follow the catalog's last segment. If one is missing,
 *     the list ends before it
 * @param missingTail a message that names the missing upload; empty if none is missing
 * @param objects the size of each object, by name
 * @param unreadable for each object that is archived or empty, a description of the problem
 */
public record Contents(
    Bucket bucket,
    Catalog catalog,
    @Nullable String version,
    List<StoredFile> tails,
    String missingTail,
    Map<String, Long> objects,
    Map<String, String> unreadable) {

  /**
   * Reads the catalog, and then lists the bucket. This order ensures that the listing includes
   * every object that the catalog names.
   */
  public static Contents read(Bucket bucket) throws IOException {
    ObjectStore.Content stored = bucket.find(Catalog.NAME);
    Map<String, Long> objects = new ConcurrentHashMap<>();
    Map<String, String> unreadable = new HashMap<>();
    bucket
        .list()
        .forEach((name, entry) -> {
          objects.put(name, entry.sizeBytes());
          if (entry.isArchived()) {
            unreadable.put(
                name,
                "is in an archive storage class. Move it back, and remove the lifecycle rule");
          } else if (entry.sizeBytes() == 0) {
            unreadable.put(name, "is empty");
          }
        });
    if (stored == null) {
      if (!objects.containsKey(Catalog.NAME)) {
        requireNoBackup(bucket, objects);
      }
      return new Contents(bucket, Catalog.EMPTY, null, List.of(), "", objects, unreadable);
    }
    Catalog catalog = CatalogText.parse(stored.bytes(), bucket.addressOf(Catalog.NAME));
    List<StoredFile> tails = new ArrayList<>();
    String missing = "";
    List<StoredFile> listed = tailsIn(objects, catalog);
    for (StoredFile tail : listed) {
      long end = tails.isEmpty() ? catalog.branches().getLast().end() : tails.getLast().end();
      Optional<String> part = tail.missingIn(objects);
      if (tail.tailIndex() != tails.size() || tail.start() != end) {
        missing = catalog.tailPrefix() + tails.size() + "-*";
        break;
      }
      if (part.isPresent()) {
        // A part of this incremental upload is missing, so stop here. For the last upload this is
        // not an error, because the writer may still be sending its parts.
        missing = tail.equals(listed.getLast()) ? "" : part.get();
        break;
      }
      tails.add(tail);
    }
    return new Contents(
        bucket,
        catalog,
        stored.version(),
        tails,
        missing.isEmpty() ? "" : bucket.addressOf(missing) + " is missing",
        objects,
        unreadable);
  }

  /**
   * Called if the bucket has no catalog. Throws if it still holds other objects of a backup,
   * because a new catalog would turn them into orphans.
   */
  private static void requireNoBackup(Bucket bucket, Map<String, Long> objects) throws IOException {
    for (String name : objects.keySet()) {
      if (StoredFile.ObjectName.parse(name).isPresent()) {
        throw new FatalBackupException(
            bucket.addressOf(Catalog.NAME)
                + " is missing, although the backup's other objects exist. Recover its last version, or use another prefix. To begin a new backup here, delete the remaining objects");
      }
      if (name.startsWith("appendonlydir/")) {
        throw new FatalBackupException(
            bucket
                + " holds the files of a backup directory. Download them, and use that directory or `millrace backup copy` it to another prefix");
      }
    }
  }

  private static List<StoredFile> tailsIn(Map<String, Long> objects, Catalog catalog) {
    return objects.keySet().stream()
        .filter(name -> name.startsWith(catalog.tailPrefix()))
        .flatMap(name -> StoredFile.ObjectName.parse(name).stream())
        .map(StoredFile.ObjectName::stem)
        .distinct()
        .map(StoredFile::parseTail)
        .sorted(Comparator.comparingInt(StoredFile::tailIndex))
        .toList();
  }

  /** Returns the catalog with the open segment's incremental uploads appended. */
  public Catalog catalogWithTails() {
    return tails.isEmpty() ? catalog : catalog.withNewest(branch -> branch.withStream(tails));
  }

  /**
   * Returns an error message if one of the file's objects is missing, or an empty string if the
   * file is complete.
   */
  public String problemOf(StoredFile file) {
    return file.missingIn(objects).map(name -> bucket.addressOf(name) + " is missing").orElse("");
  }

  /**
   * Returns a warning if the file is probably unreadable, for example because it is in an archive
   * storage class. Returns an empty string if the bucket listing shows no problem. A restore tries
   * to read the file anyway, because it may have been retrieved from the archive.
   */
  public String warningFor(StoredFile file) {
    return file.parts().stream()
        .map(Part::name)
        .filter(unreadable::containsKey)
        .findFirst()
        .map(name -> bucket.addressOf(name) + " " + unreadable.get(name))
        .orElse("");
  }

  /**
   * Returns a copy with a new catalog and list of incremental uploads, but the same object listing.
   */
  Contents with(Catalog next, @Nullable String nextVersion, List<StoredFile> nextTails) {
    return new Contents(bucket, next, nextVersion, nextTails, "", objects, unreadable);
  }

  /** Downloads the timestamps stored with a file. */
  public List<TimeMark> marksOf(StoredFile file) throws IOException {
    Part first = file.parts().getFirst();
    return first.index(bucket, sizeOf(first)).marks();
  }

  long sizeOf(Part part) throws IOException {
    Long size = objects.get(part.name());
    if (size == null) {
      throw new IOException(bucket.addressOf(part.name()) + " is missing");
    }
    return size;
  }

  /** Returns the total size of the objects in use, excluding those that await deletion. */
  public long usedBytes() {
    return catalogWithTails()
        .files()
        .flatMap(file -> file.parts().stream())
        .map(Part::name)
        .distinct()
        .mapToLong(name -> objects.getOrDefault(name, 0L))
        .sum();
  }
}
