package dev.millrace.engine.bloom;

import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.value.ModuleType;
import dev.millrace.engine.value.SourceFact;
import java.util.List;

/** Registers the five value types with each keyspace. */
public final class Factories {
  private Factories() {}

  /** Creates {@link BloomType}. */
  public static final class Bloom implements ModuleType.Factory {
    @Override
    public ModuleType create(int entryType, SlabAllocator memory, Keyspace keyspace) {
      return new BloomType(entryType, memory, keyspace);
    }

    @Override
    public List<SourceFact> sourceFacts() {
      return Defaults.FACTS;
    }
  }

  /** Creates {@link CuckooType}. */
  public static final class Cuckoo implements ModuleType.Factory {
    @Override
    public ModuleType create(int entryType, SlabAllocator memory, Keyspace keyspace) {
      return new CuckooType(entryType, memory, keyspace);
    }
  }

  /** Creates {@link CountMinType}. */
  public static final class CountMin implements ModuleType.Factory {
    @Override
    public ModuleType create(int entryType, SlabAllocator memory, Keyspace keyspace) {
      return new CountMinType(entryType, memory, keyspace);
    }
  }

  /** Creates {@link TopKType}. */
  public static final class TopK implements ModuleType.Factory {
    @Override
    public ModuleType create(int entryType, SlabAllocator memory, Keyspace keyspace) {
      return new TopKType(entryType, memory, keyspace);
    }
  }

  /** Creates {@link TDigestType}. */
  public static final class TDigest implements ModuleType.Factory {
    @Override
    public ModuleType create(int entryType, SlabAllocator memory, Keyspace keyspace) {
      return new TDigestType(entryType, memory, keyspace);
    }
  }
}
