package dev.millrace.engine.value;

import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.SlabAllocator;
import java.io.IOException;

/**
 * A value type that a plugin supplies. RDB stores it as the value of a Redis module ({@link
 * ModuleRdb}), under the nine characters of its {@link #name}. {@code DEBUG DIGEST} hashes that
 * form, and slot migrations send it by {@code RESTORE}.
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
public interface ModuleType extends StoredType {
  /**
   * Creates the type for one keyspace. A plugin names its factory in {@code META-INF/services}, so
   * that every keyspace of a process, also a tool's, has the same types under the same numbers.
   */
  interface Factory {
    /**
     * Creates the type.
     *
     * @param entryType what the type must pass to {@link Database#put}
     * @param memory the keyspace's own
     */
    ModuleType create(int entryType, SlabAllocator memory, Keyspace keyspace);
  }

  /**
   * Whether {@link #load} reads values of this encoding version. Others may be skipped, so a
   * replayed command must not recreate a part of one.
   */
  boolean readsVersion(int version);

  /** As {@link ValueLoader#load}, from the first field to the end marker. */
  long load(
      int version,
      ValueSource from,
      Database database,
      long keyAddress,
      int keyLength,
      long hash,
      long expireAtMillis)
      throws IOException;

  /** Takes the command {@code name key argument text}. */
  @FunctionalInterface
  interface ReadableForm {
    /** The text is valid during the call. */
    void command(String name, String argument, long textAddress, int textBytes);
  }

  /** Passes on a command that creates the value from readable text; false if there is none. */
  default boolean writeReadable(long entry, ReadableForm to) {
    return false;
  }

  /** Frees what the type holds apart from its values. */
  default void close() {}
}
