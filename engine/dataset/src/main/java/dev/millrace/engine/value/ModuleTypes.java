package dev.millrace.engine.value;

import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.keyspace.LaterType;
import dev.millrace.engine.keyspace.SkippedData;
import dev.millrace.engine.keyspace.SourceFacts;
import dev.millrace.engine.memory.SlabAllocator;
import java.io.IOException;
import java.util.List;
import java.util.ServiceLoader;

/**
 * The value types that plugins add to a keyspace. Dispatches an RDB module value to its type by
 * name.
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
public final class ModuleTypes implements ValueLoader {
  private static final List<ModuleType.Factory> FACTORIES =
      ServiceLoader.load(ModuleType.Factory.class, ModuleTypes.class.getClassLoader()).stream()
          .map(ServiceLoader.Provider::get)
          .toList();

  /** The facts that the plugins on the class path need about the source of a stream. */
  public static final List<SourceFact> SOURCE_FACTS =
      FACTORIES.stream().flatMap(factory -> factory.sourceFacts().stream()).toList();

  private final Keyspace keyspace;

  public ModuleTypes(Keyspace keyspace) {
    this.keyspace = keyspace;
  }

  /** Determines all {@link #SOURCE_FACTS}. */
  public static SourceFacts factsOf(StockSource source) throws IOException {
    SourceFacts facts = SourceFacts.NONE;
    for (SourceFact fact : SOURCE_FACTS) {
      String value = fact.of(source);
      facts = facts.with(fact.auxField(), value != null ? value : fact.assumed(source));
    }
    return facts;
  }

  /** Creates and registers the types of the plugins on the class path. */
  static List<ModuleType> register(SlabAllocator memory, Keyspace keyspace) {
    ModuleType[] types = new ModuleType[FACTORIES.size()];
    for (int i = 0; i < types.length; i++) {
      types[i] = FACTORIES.get(i).create(Entry.FIRST_MODULE_TYPE + i, memory, keyspace);
      keyspace.register(Entry.FIRST_MODULE_TYPE + i, types[i]);
    }
    return List.of(types);
  }

  @Override
  public boolean reads(int rdbType) {
    return rdbType == ModuleRdb.TYPE;
  }

  @Override
  public long load(
      int rdbType,
      ValueSource from,
      Database database,
      long keyAddress,
      int keyLength,
      long hash,
      long expireAtMillis)
      throws IOException {
    long id = from.number();
    return typeOf(id)
        .load(ModuleRdb.version(id), from, database, keyAddress, keyLength, hash, expireAtMillis);
  }

  private ModuleType typeOf(long id) throws ValueFormatException {
    if (id >>> Integer.SIZE == 0) {
      // A module type ID holds the type name in its high bits, so they cannot all be zero.
      throw new ValueFormatException("a module value without a valid type ID");
    }
    SkippedData skipped = keyspace.skipped();
    if (skipped.predatesLaterTypes() && LaterType.isNamed(ModuleRdb.name(id))) {
      if (skipped.withholdsLaterTypes()) {
        throw ValueFormatException.skippableType(unsupported(id), ModuleRdb.name(id));
      }
      skipped.predatesLaterTypes(false);
    }
    int version = ModuleRdb.version(id);
    for (int i = Entry.FIRST_MODULE_TYPE; i < Keyspace.TYPES; i++) {
      if (keyspace.valueType(i) instanceof ModuleType type
          && ModuleRdb.id(type.name(), version) == id
          && type.readsVersion(version)) {
        return type;
      }
    }
    throw ValueFormatException.skippableType(unsupported(id), ModuleRdb.name(id));
  }

  private static String unsupported(long id) {
    return "unsupported module type " + ModuleRdb.describe(id);
  }
}
