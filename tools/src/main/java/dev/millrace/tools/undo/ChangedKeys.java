package dev.millrace.tools.undo;

import dev.millrace.engine.memory.Memory;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The keys that the job has changed, by database and name.
 *
 * <p>Owned by: one thread.
 */
final class ChangedKeys {
  private final Map<Integer, Map<ByteBuffer, ChangedKey>> byDatabase = new TreeMap<>();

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

  @Nullable ChangedKey find(int database, long address, int length) {
    return find(database, Memory.bytes(address, length));
  }

  Set<Integer> databases() {
    return byDatabase.keySet();
  }

  Collection<ChangedKey> in(int database) {
    return byDatabase.getOrDefault(database, Map.of()).values();
  }

  List<ChangedKey> all() {
    return byDatabase.values().stream().flatMap(keys -> keys.values().stream()).toList();
  }

  static List<byte[]> namesOf(List<ChangedKey> keys) {
    return keys.stream().map(key -> key.name).toList();
  }
}
