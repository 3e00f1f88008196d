package dev.millrace.tools.undo;

import dev.millrace.engine.offline.StreamChanges.Change;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The keys that the job has changed, by database and name.
 *
 * <p>Owned by: one thread.
 */
final class ChangedKeys {
  private final Map<Integer, Map<ByteBuffer, ChangedKey>> byDatabase = new TreeMap<>();
  private boolean hasSwaps;

  /**
   * Notes that a unit of a stream changes a key. Returns null if another stream has changed it too,
   * because offsets cannot tell which was first.
   */
  @Nullable ChangedKey changedIn(JobStream stream, long unit, int database, byte[] name, int slot) {
    ChangedKey key =
        byDatabase
            .computeIfAbsent(database, _ -> new LinkedHashMap<>())
            .computeIfAbsent(
                ByteBuffer.wrap(name), _ -> new ChangedKey(database, name, slot, stream, unit));
    if (key.stream != stream) {
      key.add(stream.sharesKey());
      return null;
    }
    key.firstUnit = Math.min(key.firstUnit, unit);
    return key;
  }

  @Nullable ChangedKey find(int database, byte[] name) {
    return byDatabase.getOrDefault(database, Map.of()).get(ByteBuffer.wrap(name));
  }

  /** Passes on the keys of this name whose {@link ChangedKey#currentDatabase} is this one. */
  void forEachNowIn(int database, byte[] name, Consumer<ChangedKey> action) {
    for (int home : hasSwaps ? byDatabase.keySet() : Set.of(database)) {
      ChangedKey key = find(home, name);
      if (key != null && key.currentDatabase == database) {
        action.accept(key);
      }
    }
  }

  /** Passes on the keys that a flush or a swap changes. */
  void forEachChangedBy(Change change, Consumer<ChangedKey> action) throws IOException {
    for (Map.Entry<Integer, Map<ByteBuffer, ChangedKey>> home : byDatabase.entrySet()) {
      if (hasSwaps || change.changesAllOf(home.getKey())) {
        for (ChangedKey key : home.getValue().values()) {
          if (change.changesAllOf(key.currentDatabase)) {
            action.accept(key);
          }
        }
      }
    }
  }

  void follow(Change swap, ChangedKey key) {
    key.currentDatabase = swap.swapPartnerOf(key.currentDatabase);
    hasSwaps = true;
  }

  List<ChangedKey> all() {
    return byDatabase.values().stream().flatMap(keys -> keys.values().stream()).toList();
  }

  static List<byte[]> namesOf(List<ChangedKey> keys) {
    return keys.stream().map(key -> key.name).toList();
  }
}
