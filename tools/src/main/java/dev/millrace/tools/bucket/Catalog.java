package dev.millrace.tools.bucket;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Lists the files in a bucket that make up the backup of one server or shard. Immutable.
 *
 * <p>The newest segment is uploaded piece by piece while it grows. Those pieces are called tails.
 * Readers find them by name, so the catalog does not list them.
 *
 * <p>The stored catalog is the only backup data that is ever overwritten, always by a conditional
 * write. It is never deleted.
 *
 * @param writer the only writer that may change the catalog, in the form GENERATION-ID. GENERATION
 *     increases with each new writer, and ID is random
 * @param sequence a number in each tail's name that ties the tail to this catalog. Readers ignore
 *     tails with another number
 * @param branches the backup histories, oldest first
 * @param trash the name prefixes of objects that await deletion, each with the time at which it
 *     became obsolete
 * @param deleteFailure why the last deletion of obsolete objects failed; empty if it succeeded
 */
public record Catalog(
    String writer,
    long sequence,
    List<StoredBranch> branches,
    Map<String, Long> trash,
    String deleteFailure) {
  static final String NAME = "catalog";
  static final Catalog EMPTY = new Catalog("0-none", 0, List.of(), Map.of(), "");

  long generation() {
    return Long.parseLong(writer.substring(0, writer.indexOf('-')));
  }

  /**
   * Returns the name prefix of the tail objects. They hold the newest bytes of the replication
   * stream, which follow this catalog's last segment.
   */
  String tailPrefix() {
    return writer + "/tail-" + sequence + "-";
  }

  Stream<StoredFile> files() {
    return branches.stream().flatMap(StoredBranch::files);
  }

  /**
   * Returns the ID for a new {@link StoredBranch}. The ID is normally the current time, but is
   * always greater than the existing IDs.
   */
  public long nextIdentity(long nowMillis) {
    return Math.max(nowMillis, branches.isEmpty() ? 0 : branches.getLast().identity() + 1);
  }

  Catalog withWriter(String next) {
    return new Catalog(next, 0, branches, trash, deleteFailure);
  }

  Catalog withNextSequence() {
    return new Catalog(writer, sequence + 1, branches, trash, deleteFailure);
  }

  /** Returns a copy with the {@link StoredBranch} appended. */
  public Catalog withBranch(StoredBranch branch) {
    return with(Stream.concat(branches.stream(), Stream.of(branch)).toList());
  }

  /** Returns a copy with the change applied to the newest {@link StoredBranch}. */
  public Catalog withNewest(UnaryOperator<StoredBranch> change) {
    List<StoredBranch> all = new ArrayList<>(branches);
    all.add(change.apply(all.removeLast()));
    return with(all);
  }

  /** Returns a copy without the oldest {@link StoredBranch}. */
  public Catalog withoutOldestBranch(long nowMillis) {
    return pruned(branches.subList(1, branches.size()), nowMillis);
  }

  /**
   * Returns a copy without the oldest base snapshot, and without the segments between it and the
   * next snapshot.
   */
  public Catalog withoutOldestBase(long nowMillis) {
    List<StoredBranch> all = new ArrayList<>(branches);
    all.addFirst(all.removeFirst().withoutOldestBase());
    return pruned(all, nowMillis);
  }

  private Catalog pruned(List<StoredBranch> left, long nowMillis) {
    Catalog next = with(left);
    Set<String> kept = next.files().map(StoredFile::prefix).collect(Collectors.toSet());
    return next.withTrash(
        files().map(StoredFile::prefix).filter(prefix -> !kept.contains(prefix)).toList(),
        nowMillis);
  }

  private Catalog with(List<StoredBranch> all) {
    return new Catalog(writer, sequence, List.copyOf(all), trash, deleteFailure);
  }

  Catalog withTrash(Collection<String> prefixes, long nowMillis) {
    Map<String, Long> all = new TreeMap<>(trash);
    prefixes.forEach(prefix -> all.put(prefix, nowMillis));
    return new Catalog(writer, sequence, branches, all, deleteFailure);
  }

  /**
   * Returns a copy of this catalog without the trash entries that the {@link Sweeper} has deleted.
   *
   * @param emptied the deleted entries. Both name and timestamp must match, so an entry that was
   *     added again in the meantime is kept
   */
  Catalog afterSweep(Map<String, Long> emptied, String failure) {
    Map<String, Long> left = new TreeMap<>(trash);
    emptied.forEach(left::remove);
    return new Catalog(writer, sequence, branches, left, failure);
  }
}
