package dev.millrace.engine.snapshot;

import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.value.ModuleTypes;
import dev.millrace.engine.value.StoredType;
import dev.millrace.engine.value.ValueLoader;
import org.jspecify.annotations.Nullable;

/**
 * Looks up a keyspace's registered value types, by entry or by RDB type byte.
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
public final class StoredTypes {
  private final Keyspace keyspace;
  private final ModuleTypes modules;

  public StoredTypes(Keyspace keyspace) {
    this.keyspace = keyspace;
    this.modules = new ModuleTypes(keyspace);
  }

  /** The type of an entry that is not a string. */
  public StoredType of(long entry) {
    if (keyspace.valueType(Entry.type(entry)) instanceof StoredType type) {
      return type;
    }
    throw new IllegalStateException("no RDB form of type " + Entry.type(entry));
  }

  /** Returns the loader for this RDB type byte, or null if there is none. */
  public @Nullable ValueLoader loaderFor(int rdbType) {
    for (int i = 0; i < Keyspace.TYPES; i++) {
      if (keyspace.valueType(i) instanceof ValueLoader type && type.reads(rdbType)) {
        return type;
      }
    }
    return modules.reads(rdbType) ? modules : null;
  }
}
