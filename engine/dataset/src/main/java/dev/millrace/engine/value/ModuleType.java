package dev.millrace.engine.value;

import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.SlabAllocator;
import java.io.IOException;
import java.util.List;

/**
 * A value type that a plugin supplies. RDB stores such a value as a Redis module value ({@link
 * ModuleRdb}), identified by the nine-character {@link #name}. {@code DEBUG DIGEST} hashes the RDB
 * encoding, and slot migrations send that encoding with {@code RESTORE}.
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
public interface ModuleType extends StoredType {
  /**
   * Creates a plugin's value type for one keyspace. Plugins register their factories in {@code
   * META-INF/services}. All keyspaces in a process therefore have the same types with the same type
   * numbers. This includes keyspaces that the command-line tools create.
   */
  interface Factory {
    /**
     * Creates the type.
     *
     * @param entryType the type number to pass to {@link Database#put}
     * @param memory the keyspace's allocator
     */
    ModuleType create(int entryType, SlabAllocator memory, Keyspace keyspace);

    /** What the type's commands need to know about a stock server that wrote them. */
    default List<SourceFact> sourceFacts() {
      return List.of();
    }
  }

  /**
   * Whether {@link #load} can read this encoding version. If not, the RDB loader may skip the key.
   *
   * <p>A write to the skipped key may arrive later, from the master or the AOF. The plugin must not
   * create the key for that write, because the value would be incomplete.
   */
  boolean readsVersion(int version);

  /**
   * Like {@link ValueLoader#load}. Reads the module value from its first field through its end
   * marker.
   */
  long load(
      int version,
      ValueSource from,
      Database database,
      long keyAddress,
      int keyLength,
      long hash,
      long expireAtMillis)
      throws IOException;

  /**
   * Receives a human-readable command that recreates a value. In {@code JSON.SET key $ [1,2]}, the
   * name is {@code JSON.SET}, the argument is {@code $}, and the text is {@code [1,2]}.
   */
  @FunctionalInterface
  interface ReadableForm {
    /** Receives one command. The memory at {@code textAddress} is valid only during this call. */
    void command(String name, String argument, long textAddress, int textBytes);
  }

  /** Emits a human-readable command that recreates the value; returns false if unsupported. */
  default boolean writeReadable(long entry, ReadableForm to) {
    return false;
  }

  /** Whether Redis's module supports COPY. If not, a COPY is propagated as RESTORE. */
  default boolean isCopyableInRedis() {
    return true;
  }

  /** The keys that an entry is linked to now, in either direction. */
  default List<byte[]> linkedKeys(Database database, long entry) {
    return List.of();
  }

  /** Whether commands on an entry also write other keys, provided that those exist. */
  default boolean writesOtherKeys(long entry) {
    return false;
  }

  /** Receives the links between keys. */
  @FunctionalInterface
  interface LinkListener {
    /** Reports that commands on one key also write another, which they do not name. */
    void linked(byte[] writer, byte[] written);
  }

  /**
   * Reports the links that are loaded, created or renamed from now on. A tool that rebuilds one key
   * of a link needs the other.
   */
  default void onLink(LinkListener listener) {}

  /** Frees the resources of this object. Does not free the stored values. */
  default void close() {}
}
