package dev.millrace.engine.rewrite;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.ExpiryMode;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.keyspace.KeyspaceClock;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.snapshot.RdbEntry;
import dev.millrace.engine.snapshot.StoredTypes;
import dev.millrace.engine.value.EncodingLimits;
import dev.millrace.engine.value.ValueFormatException;
import dev.millrace.engine.value.ValueLoader;
import dev.millrace.engine.value.ValueSource;
import dev.millrace.engine.value.ValueTypes;
import java.io.IOException;

/**
 * A scratch keyspace into which one collection at a time is loaded from an RDB, before it is
 * rewritten as commands. Loading normalizes the encodings of all RDB versions.
 *
 * <p>Owned by: the thread that reads the RDB.
 */
public final class Transit implements AutoCloseable {
  private final SlabAllocator memory;
  private final Keyspace keyspace;
  private final ValueTypes types;
  private final StoredTypes stored;
  private final Database database;

  public Transit(EncodingLimits encodings) {
    this(Environment.SYSTEM, encodings);
  }

  public Transit(Environment environment, EncodingLimits encodings) {
    memory = new SlabAllocator(environment);
    keyspace =
        new Keyspace(
            memory, KeyspaceClock.of(environment::currentTimeMillis), environment.newRandom(), 1);
    stored = new StoredTypes(keyspace);
    database = keyspace.database(0);
    types = new ValueTypes(memory, encodings, keyspace);
    // Disable expiry in this scratch keyspace. The server that wrote the RDB decides what expires.
    keyspace.expiryMode(ExpiryMode.IGNORE);
  }

  public ValueTypes types() {
    return types;
  }

  public StoredTypes stored() {
    return stored;
  }

  /**
   * Loads a value into the scratch keyspace, and returns the address of its entry. Returns 0 for an
   * empty collection.
   */
  public long load(RdbEntry key, int rdbType, ValueSource from) throws IOException {
    ValueLoader type = stored.loaderFor(rdbType);
    if (type == null) {
      throw new ValueFormatException("unsupported value type");
    }
    long address = key.keyAddress();
    int length = key.keyLength();
    long hash = keyspace.hash(address, length);
    return type.load(rdbType, from, database, address, length, hash, Database.NO_EXPIRY);
  }

  /** Deletes and frees the value. */
  public void drop(long entry) {
    database.delete(entry, keyspace.hashOf(entry));
    while (keyspace.lazyFreeSlice(Long.MAX_VALUE)) {
      // Free the whole value now. This is not the executor thread, so no client is delayed.
    }
  }

  @Override
  public void close() {
    keyspace.close();
    types.close();
    memory.close();
  }
}
