package dev.millrace.engine.bloom;

import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.value.ModuleType;

/** Registers the Bloom filter value type with each keyspace. */
public final class BloomTypeFactory implements ModuleType.Factory {
  @Override
  public ModuleType create(int entryType, SlabAllocator memory, Keyspace keyspace) {
    return new BloomType(entryType, memory, keyspace.blockWalks());
  }
}
