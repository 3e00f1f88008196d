package dev.millrace.tools.restore;

import dev.millrace.engine.offline.PastKeys.PastKey;
import dev.millrace.tools.aof.KeyText;
import dev.millrace.tools.restore.ShardMoves.LastWrite;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Handles the keys that MIGRATE was moving at the restore point, and decides from which shard each
 * one is restored. Such a key can be in the backups of both shards. If the shards' clocks differ,
 * it can also be missing from both.
 *
 * <p>Key names are stored as strings with one char per byte.
 *
 * <p>Owned by: one thread.
 */
final class MigratedKeys {
  /** One shard's version of a key. */
  private record Version(ShardMoves shard, PastKey key) {}

  private final List<ShardMoves> shards;
  private final Set<String> missing = new HashSet<>();
  private final Map<String, List<Version>> versions = new HashMap<>();
  private final Map<ShardMoves, Map<String, LastWrite>> writes = new HashMap<>();
  private final Map<ShardMoves, Set<String>> duplicates = new HashMap<>();

  MigratedKeys(List<ShardMoves> shards) {
    this.shards = shards;
  }

  static String name(byte[] key) {
    return new String(key, StandardCharsets.ISO_8859_1);
  }

  private static byte[] bytes(String name) {
    return name.getBytes(StandardCharsets.ISO_8859_1);
  }

  /**
   * Records the keys that MIGRATE moved out of a shard just before the restore point. Another shard
   * should have them, so each counts as missing until it is passed to {@link #found}.
   *
   * @param selected tests whether a key is part of the restore
   */
  void expect(ShardMoves source, Predicate<byte[]> selected) {
    source.departures().keySet().stream()
        .filter(name -> selected.test(bytes(name)))
        .forEach(missing::add);
  }

  /**
   * Records that a shard has a key.
   *
   * @param isInSharedSlot whether the key's slot is split between this shard and another shard
   */
  void found(ShardMoves shard, PastKey key, boolean isInSharedSlot) {
    String name = name(key.name());
    missing.remove(name);
    if (isInSharedSlot && shard.point().wasAlive(key)) {
      versions.computeIfAbsent(name, _ -> new ArrayList<>()).add(new Version(shard, key));
    }
  }

  /**
   * Decides from which shard each key is restored. The caller must first pass all keys to {@link
   * #found}.
   *
   * @throws IOException if a key is lost, or its correct version cannot be determined
   */
  void decide() throws IOException {
    versions.values().removeIf(all -> all.size() == 1);
    Set<String> unresolved = new HashSet<>(missing);
    unresolved.addAll(versions.keySet());
    for (ShardMoves shard : shards) {
      writes.put(shard, shard.lastWrites(unresolved));
    }
    for (String name : missing) {
      requireArrival(name);
    }
    for (Map.Entry<String, List<Version>> key : versions.entrySet()) {
      keepOriginal(key.getKey(), key.getValue());
    }
  }

  /** Whether another shard's version of a key was chosen. */
  boolean isDuplicate(ShardMoves shard, PastKey key) {
    Set<String> names = duplicates.get(shard);
    return names != null && names.contains(name(key.name()));
  }

  private LastWrite lastWrite(ShardMoves shard, String name) {
    return writes
        .getOrDefault(shard, Map.of())
        .getOrDefault(name, new LastWrite(shard.baseMillis(), false));
  }

  /**
   * Checks a key that MIGRATE moved, but that no shard has at the restore point. That is fine if
   * the target shard could have received the key and then deleted it. Otherwise this throws,
   * because the restore would lose the key.
   */
  private void requireArrival(String name) throws IOException {
    for (ShardMoves source : shards) {
      Long left = source.departures().get(name);
      if (left != null
          && shards.stream()
              .noneMatch(target -> target != source && mayHaveReceived(target, name, left))) {
        throw new IOException(
            "MIGRATE had deleted the key '"
                + KeyText.of(bytes(name))
                + "' from "
                + source.name()
                + " at that time, but no other shard's backup has it yet; their clocks may differ."
                + " Restore to an earlier or a later time");
      }
    }
  }

  private boolean mayHaveReceived(ShardMoves target, String name, long leftMillis) {
    return lastWrite(target, name).millis() >= leftMillis - ShardMoves.CLOCK_SKEW_MILLIS;
  }

  /**
   * Resolves a key that exists on several shards. The source of the migration wins, because the
   * source serves the key until MIGRATE deletes it there.
   */
  private void keepOriginal(String name, List<Version> all) throws IOException {
    all.sort(Comparator.comparingLong(version -> arrivalMillis(version, name)));
    Version original = all.getFirst();
    for (Version other : all.subList(1, all.size())) {
      if (arrivalMillis(other, name) == arrivalMillis(original, name)
          && !other.key.hasSameValue(original.key)) {
        throw new IOException(
            "the key '"
                + KeyText.of(bytes(name))
                + "' has different values in "
                + original.shard.name()
                + " and "
                + other.shard.name()
                + " at that time, because its slot was being migrated."
                + " Restore to another time, or from one shard's subdirectory");
      }
      duplicates.computeIfAbsent(other.shard, _ -> new HashSet<>()).add(name);
    }
  }

  /**
   * Returns when MIGRATE delivered this version of the key; 0 if the last write came from a client.
   */
  private long arrivalMillis(Version version, String name) {
    LastWrite write = lastWrite(version.shard, name);
    return write.byMigrate() ? write.millis() : 0;
  }
}
