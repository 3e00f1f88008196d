package dev.millrace.engine.protocol;

import dev.millrace.engine.memory.KeyHashing;
import org.jspecify.annotations.Nullable;

/** Finds a command by the name that a client sent. Called concurrently by all I/O threads. */
@FunctionalInterface
public interface CommandLookup {
  /**
   * Looks up a command, ignoring case.
   *
   * @param nameAddress first byte of the name
   * @param nameLength its length in bytes
   * @return null if the command is unknown
   */
  @Nullable KnownCommand find(long nameAddress, int nameLength);

  /** Returns the keyspace's hash function, so that I/O threads can hash keys while decoding. */
  default KeyHashing hashing() {
    return KeyHashing.PLAIN;
  }
}
