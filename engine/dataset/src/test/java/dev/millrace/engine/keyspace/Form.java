package dev.millrace.engine.keyspace;

import dev.millrace.engine.memory.KeyHashing;
import dev.millrace.engine.memory.SlotHashing;

/** The keyspace layouts: standalone, or partitioned by hash slot. Tests must pass for both. */
public enum Form {
  WHOLE,
  BY_SLOTS;

  /** Returns the hash function for keys, which differs between standalone and cluster mode. */
  public KeyHashing hashing() {
    return this == BY_SLOTS ? SlotHashing.KEYS : KeyHashing.PLAIN;
  }
}
