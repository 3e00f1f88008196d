package dev.millrace.tools.bucket;

import dev.millrace.backlog.ReplicationId;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A branch in the {@link Catalog}. It has at least one base and one ID. Its stream begins at the
 * first base, has no gap (L2), and has a file boundary at every base.
 *
 * @param ownFrom the offset before which it duplicates an earlier branch
 * @param ids the replication IDs, keyed by the offset at which each took effect
 */
public record StoredBranch(
    long identity,
    long ownFrom,
    NavigableMap<Long, ReplicationId> ids,
    List<StoredFile> bases,
    List<StoredFile> stream) {

  /** A branch that has only its base. */
  public static StoredBranch of(long identity, long ownFrom, ReplicationId id, StoredFile base) {
    return new StoredBranch(
        identity, ownFrom, new TreeMap<>(Map.of(base.start(), id)), List.of(base), List.of());
  }

  /** Where its stream ends. */
  public long end() {
    return stream.isEmpty() ? bases.getFirst().start() : stream.getLast().end();
  }

  /** Its bases, and then its stream. */
  public Stream<StoredFile> files() {
    return Stream.concat(bases.stream(), stream.stream());
  }

  /** Returns a copy that continues under this replication ID. */
  public StoredBranch withId(ReplicationId id) {
    NavigableMap<Long, ReplicationId> all = new TreeMap<>(ids);
    all.put(end(), id);
    return new StoredBranch(identity, ownFrom, all, bases, stream);
  }

  /** Returns a copy with a newer base added. */
  public StoredBranch withBase(StoredFile base) {
    return new StoredBranch(
        identity, ownFrom, ids, Stream.concat(bases.stream(), Stream.of(base)).toList(), stream);
  }

  StoredBranch withStream(List<StoredFile> files) {
    return new StoredBranch(
        identity, ownFrom, ids, bases, Stream.concat(stream.stream(), files.stream()).toList());
  }

  /** Returns a copy that starts at the second base. */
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
   * A new branch that shares a base and the stream from there up to the divergence point. The times
   * of that stream stay with this branch.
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
