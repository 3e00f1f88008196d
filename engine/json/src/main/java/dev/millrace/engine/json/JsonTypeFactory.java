package dev.millrace.engine.json;

import dev.millrace.engine.json.document.JsonType;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.value.ModuleType;
import dev.millrace.engine.value.SourceFact;
import java.util.List;

/** Registers the JSON value type with every keyspace. */
public final class JsonTypeFactory implements ModuleType.Factory {
  @Override
  public ModuleType create(int entryType, SlabAllocator memory, Keyspace keyspace) {
    return new JsonType(entryType, memory);
  }

  @Override
  public List<SourceFact> sourceFacts() {
    return List.of(new DialectDetection());
  }
}
