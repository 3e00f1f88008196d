package dev.millrace.engine.timeseries;

import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.timeseries.store.SeriesType;
import dev.millrace.engine.value.ModuleType;
import dev.millrace.engine.value.SourceFact;
import java.util.List;

/** Registers the time series value type with each keyspace. */
public final class SeriesTypeFactory implements ModuleType.Factory {
  @Override
  public ModuleType create(int entryType, SlabAllocator memory, Keyspace keyspace) {
    return new SeriesType(entryType, memory, keyspace);
  }

  @Override
  public List<SourceFact> sourceFacts() {
    return List.of(new SourceDefaults());
  }
}
