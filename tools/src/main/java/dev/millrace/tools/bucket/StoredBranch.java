package dev.millrace.tools.bucket;

import dev.millrace.backlog.ReplicationId;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A {@link Catalog} entry that describes a branch: a base snapshot and the replication stream that
 * follows it without a gap (law L2). A branch may also hold later snapshots. A new stream file
 * begins at each snapshot's offset.
 *
 * @param ownFrom the offset at which this branch diverged from the previous branch. Both have the
 *     same bytes before it
 * @param ids one or more replication IDs, keyed by the offset at which each took effect
 */
public record StoredBranch(
    long identity,
    long ownFrom,
    NavigableMap<Long, ReplicationId> ids,
    List<StoredFile> bases,
    List<StoredFile> stream) {

  /** Creates a backup history with one base snapshot and no stream yet. */
  public static StoredBranch of(long identity, long ownFrom, ReplicationId id, StoredFile base) {
    return new StoredBranch(
        identity, ownFrom, new TreeMap<>(Map.of(base.start(), id)), List.of(base), List.of());
  }

  /** Returns the end offset of the stored replication stream. */
  public long end() {
    return stream.isEmpty() ? bases.getFirst().start() : stream.getLast().end();
  }

  /** Returns all files: first the base snapshots, then the stream files. */
  public Stream<StoredFile> files() {
    return Stream.concat(bases.stream(), stream.stream());
  }

  /**
   * Returns a copy in which the given replication ID takes effect at the current end of the stream.
   */
  public StoredBranch withId(ReplicationId id) {
    NavigableMap<Long, ReplicationId> all = new TreeMap<>(ids);
    all.put(end(), id);
    return new StoredBranch(identity, ownFrom, all, bases, stream);
  }

  /** Returns a copy with one more base snapshot at the end. */
  public StoredBranch withBase(StoredFile base) {
    return new StoredBranch(
        identity, ownFrom, ids, Stream.concat(bases.stream(), Stream.of(base)).toList(), stream);
  }

  StoredBranch withStream(List<StoredFile> files) {
    return new StoredBranch(
        identity, ownFrom, ids, bases, Stream.concat(stream.stream(), files.stream()).toList());
  }

  /**
   * Returns a copy without the oldest base snapshot, and without the stream between it and the next
   * snapshot.
   */
  public StoredBranch withoutOldestBase() {
    long start = bases.get(1).start();
    return new StoredBranch(
        identity,
        ownFrom,
        new TreeMap<>(ids.tailMap(ids.floorKey(start), true)),
        bases.subList(1, bases.size()),
        stream.stream().filter(file -> file.start() >= start).toList());
  }

  /**
   * Creates a branch that shares this branch's data up to the offset {@code divergence}. The new
   * branch refers to the existing files, starting with the snapshot at {@code baseOffset}. Its
   * entries for the shared stream files have no timestamps.
   */
  public StoredBranch fork(long newIdentity, long baseOffset, long divergence, ReplicationId id) {
    StoredFile base =
        bases.stream().filter(file -> file.start() == baseOffset).findFirst().orElseThrow();
    return of(newIdentity, divergence, id, base)
        .withStream(
            stream.stream()
                .filter(file ->
                    file.start() >= baseOffset && file.start() < Math.min(divergence, file.end()))
                .map(file ->
                    new StoredFile(
                        file.stem(),
                        file.start(),
                        Math.min(divergence, file.end()),
                        file.bytes(),
                        null))
                .toList());
  }
}
