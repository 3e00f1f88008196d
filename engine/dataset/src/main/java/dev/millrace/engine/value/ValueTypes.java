package dev.millrace.engine.value;

import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.DictWalks;
import dev.millrace.engine.value.hash.HashType;
import dev.millrace.engine.value.list.ListType;
import dev.millrace.engine.value.set.SetType;
import dev.millrace.engine.value.sortedset.SortedSetType;
import dev.millrace.engine.value.stream.StreamType;
import java.util.List;

/**
 * The non-string value types of one keyspace.
 *
 * <p>Owned by: executor thread.
 */
public final class ValueTypes implements AutoCloseable {
  /** Buffer size for formatting numbers; a {@code long double} can have about 5000 digits. */
  private static final int SCRATCH_BYTES = 8192;

  private final Region scratch = new Region(SCRATCH_BYTES);
  private final ListType lists;
  private final HashType hashes;
  private final SetType sets;
  private final SortedSetType sortedSets;
  private final StreamType streams;
  private final List<ModuleType> modules;

  /**
   * Creates and registers all types.
   *
   * @param memory the keyspace's allocator
   */
  public ValueTypes(SlabAllocator memory, EncodingLimits settings, Keyspace keyspace) {
    DictWalks walks = new DictWalks();
    lists = new ListType(memory, settings);
    keyspace.register(Entry.LIST, lists);
    hashes = new HashType(memory, settings, keyspace, scratch, walks);
    keyspace.register(Entry.HASH, hashes);
    sets = new SetType(memory, settings, keyspace, scratch, walks);
    keyspace.register(Entry.SET, sets);
    sortedSets = new SortedSetType(memory, settings, walks);
    keyspace.register(Entry.ZSET, sortedSets);
    streams = new StreamType(memory, settings, keyspace.lazyFree());
    keyspace.register(Entry.STREAM, streams);
    modules = ModuleTypes.register(memory, keyspace);
  }

  public ListType lists() {
    return lists;
  }

  public HashType hashes() {
    return hashes;
  }

  public SetType sets() {
    return sets;
  }

  public SortedSetType sortedSets() {
    return sortedSets;
  }

  public StreamType streams() {
    return streams;
  }

  /** Returns the plugin-supplied type that is an instance of the given class. */
  public <T extends ModuleType> T module(Class<T> type) {
    return modules.stream().filter(type::isInstance).map(type::cast).findFirst().orElseThrow();
  }

  /** The types that plugins supply. */
  public List<ModuleType> modules() {
    return modules;
  }

  /** The type of a module value. */
  public ModuleType moduleOf(long entry) {
    return modules.get(Entry.type(entry) - Entry.FIRST_MODULE_TYPE);
  }

  /** Frees the types' own resources. Call after closing the keyspace. */
  @Override
  public void close() {
    scratch.close();
    modules.forEach(ModuleType::close);
  }
}
