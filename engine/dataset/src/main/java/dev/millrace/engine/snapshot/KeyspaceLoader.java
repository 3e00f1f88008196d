package dev.millrace.engine.snapshot;

import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Inspection;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.keyspace.LaterType;
import dev.millrace.engine.keyspace.SkippedData;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.value.ModuleTypes;
import dev.millrace.engine.value.ValueFormatException;
import dev.millrace.engine.value.ValueLoader;
import dev.millrace.engine.value.ValueSource;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Loads the output of an {@link RdbReader} into a keyspace, replacing existing keys.
 *
 * <p>Owned by: the thread that owns the keyspace, which also runs the reader.
 */
public final class KeyspaceLoader implements RdbVisitor {

  /**
   * The assumed minimum size of a key-value pair in an RDB, used to estimate how many keys a file
   * can hold. Only very short pairs are smaller.
   */
  private static final int KEY_BYTES_MIN = 8;

  private final Keyspace keyspace;
  private final Inspection inspection;
  private final StoredTypes types;
  private long countedBefore = Long.MIN_VALUE;
  private final Map<String, String> aux = new LinkedHashMap<>();
  private long keysLoaded;
  private long keysExpired;
  private long keysEmpty;
  private boolean hasSkipped;
  private boolean isStored;
  private boolean isSurvey;
  private Consumer<byte[]> libraries = source -> {};
  private Runnable afterKey = () -> {};
  private long maxKeys;
  private Predicate<RdbEntry> wanted = entry -> true;

  /**
   * Creates a loader. It loads expired keys too: a master must propagate their deletion, and the
   * replication stream may still extend their lives.
   */
  public KeyspaceLoader(Keyspace keyspace) {
    this.keyspace = keyspace;
    this.inspection = keyspace.inspection();
    this.types = new StoredTypes(keyspace);
  }

  /** The file's aux fields, such as {@code repl-id} and {@code repl-offset}. */
  public Map<String, String> aux() {
    return aux;
  }

  /**
   * Sets the cutoff for the {@link #keysExpired} statistic, in Unix milliseconds. A key with an
   * earlier expiry time counts as expired. This does not affect which keys are loaded.
   */
  public KeyspaceLoader countingExpiredAt(long millis) {
    countedBefore = millis;
    return this;
  }

  /**
   * Sets the listener that receives the source code of each function library. If the listener
   * throws, the load is aborted.
   */
  public KeyspaceLoader onFunctionLibrary(Consumer<byte[]> listener) {
    libraries = listener;
    return this;
  }

  /** Sets a callback to run after each key, for {@code key-load-delay}. */
  public KeyspaceLoader afterEachKey(Runnable work) {
    afterKey = work;
    return this;
  }

  /**
   * Enables presizing tables from the file's key counts, to avoid rehashing. The counts are capped
   * at the number of keys that fit in {@code fileBytes}.
   */
  public KeyspaceLoader reservingFor(long fileBytes) {
    maxKeys = fileBytes / KEY_BYTES_MIN;
    return this;
  }

  /**
   * Declares the file a base that Millrace has stored. Earlier releases stored a stock master's RDB
   * with module data that they dropped, so such data is counted instead of refused.
   */
  public KeyspaceLoader ofStoredBase() {
    isStored = true;
    keyspace.skipped().predatesLaterTypes(true);
    return this;
  }

  /** Declares that no command will be applied to the result, so that any type can be skipped. */
  public KeyspaceLoader forSurvey() {
    isSurvey = true;
    return this;
  }

  /** Loads only the keys that match the predicate. The others may have unsupported types. */
  public KeyspaceLoader only(Predicate<RdbEntry> test) {
    wanted = test;
    return this;
  }

  @Override
  public boolean wants(RdbEntry entry) {
    return wanted.test(entry);
  }

  /** Number of keys put into the keyspace. */
  public long keysLoaded() {
    return keysLoaded;
  }

  /** Number of expired keys, whether skipped or loaded. */
  public long keysExpired() {
    return keysExpired;
  }

  /**
   * Number of keys skipped because their collection was empty. No server should write such keys.
   */
  public long keysEmpty() {
    return keysEmpty;
  }

  /** Whether the file holds data that was skipped as unsupported. */
  public boolean hasSkipped() {
    return hasSkipped;
  }

  @Override
  public void aux(String name, String value) {
    aux.put(name, value);
    if (name.startsWith("millrace-")) {
      keyspace.skipped().predatesLaterTypes(!aux.containsKey(LaterType.MARK));
    }
    if (name.equals(RdbHeader.ReplicationPoint.LOCAL_WRITES)) {
      keyspace.localWrites(true);
    } else if (name.equals(RdbHeader.SLOT_RECORD)) {
      keyspace.shardState(keyspace.shardState().withSlotRecord(value));
    } else if (name.equals(RdbHeader.SENT_KEYS)) {
      keyspace.shardState(keyspace.shardState().withSentKeys(value));
    } else if (ModuleTypes.SOURCE_FACTS.stream().anyMatch(fact -> fact.auxField().equals(name))) {
      keyspace.sourceFacts(keyspace.sourceFacts().with(name, value));
    } else {
      keyspace.skipped().restore(name, value);
    }
  }

  @Override
  public void sizes(int database, long keys, long expiring) {
    long room = Math.min(keys, maxKeys);
    keyspace.database(database).reserve(room, Math.min(expiring, room));
  }

  /**
   * Prefetches the key's hash bucket. In a large table, the cache miss on the bucket is the main
   * cost of loading a short key.
   */
  @Override
  public void prefetch(int database, long hash, boolean expires) {
    Database into = keyspace.database(database);
    into.prefetch(hash);
    if (expires) {
      into.expiry().prefetch(hash);
    }
  }

  @Override
  public void string(RdbEntry entry, long valueAddress, long valueLength) {
    if (shouldSkip(entry)) {
      return;
    }
    int length = entry.keyLength();
    long hash = keyspace.hash(entry.keyAddress(), length);
    loaded(
        entry,
        database(entry)
            .setString(entry.keyAddress(), length, hash, valueAddress, valueLength, expiry(entry)));
  }

  @Override
  public void integer(RdbEntry entry, long value) {
    if (shouldSkip(entry)) {
      return;
    }
    int length = entry.keyLength();
    long hash = keyspace.hash(entry.keyAddress(), length);
    loaded(entry, database(entry).setLong(entry.keyAddress(), length, hash, value, expiry(entry)));
  }

  @Override
  public void value(RdbEntry entry, int rdbType, ValueSource from) throws IOException {
    long expiredBefore = keysExpired;
    try {
      load(entry, rdbType, from);
    } catch (ValueFormatException e) {
      String absent = e.skippableTypeName();
      boolean isAllowed = keyspace.skipped().isAllowed();
      if (absent == null || (!isAllowed && wants(entry))) {
        throw e;
      }
      AbsentValue.skip(rdbType, from);
      if (!isAllowed) {
        // The dataset lacks nothing that was asked for.
        return;
      }
      hasSkipped = true;
      keysExpired = expiredBefore;
      keyspace
          .skipped()
          .count(SkippedData.Kind.KEYS, absent, entry.keyAddress(), entry.keyLength());
      afterKey.run();
    }
  }

  @Override
  public void moduleData(String name) throws ValueFormatException {
    if (!isStored && !keyspace.skipped().isAllowed()) {
      throw ValueFormatException.skippableType(
          "unsupported module data "
              + name
              + (name.startsWith("ft_") ? ", which defines a search index" : ""),
          name);
    }
    keyspace.skipped().count(SkippedData.Kind.MODULE_DATA, name, 0, 0);
    hasSkipped = true;
  }

  @Override
  public void blessed(RdbEntry entry) throws ValueFormatException {
    if (keyspace.skipped().isAllowed()) {
      keyspace
          .skipped()
          .count(SkippedData.Kind.MARKS, "BLESS", entry.keyAddress(), entry.keyLength());
      hasSkipped = true;
    } else if (wants(entry)) {
      throw ValueFormatException.skippableType("unsupported BLESS mark", "BLESS");
    }
  }

  private void load(RdbEntry entry, int rdbType, ValueSource from) throws IOException {
    ValueLoader type = types.loaderFor(rdbType);
    if (type == null) {
      String message = "unsupported value type";
      AbsentType absent = AbsentType.of(rdbType);
      throw absent != null && (absent.isSkippable || isSurvey || !wants(entry))
          ? ValueFormatException.skippableType(message, absent.label)
          : ValueFormatException.unsupportedType(message);
    }
    int length = entry.keyLength();
    long hash = keyspace.hash(entry.keyAddress(), length);
    if (shouldSkip(entry)) {
      // The key is skipped, but its value must still be parsed to find where the value ends. Load
      // the key into a hidden database, and delete the key again.
      Database scratch = keyspace.scratchDatabase();
      long discarded =
          type.load(rdbType, from, scratch, entry.keyAddress(), length, hash, Database.NO_EXPIRY);
      if (discarded != 0) {
        scratch.delete(discarded, hash);
      }
      return;
    }
    Database database = database(entry);
    database.delete(entry.keyAddress(), length, hash);
    long loaded =
        type.load(rdbType, from, database, entry.keyAddress(), length, hash, expiry(entry));
    if (loaded == 0) {
      keysEmpty++;
    } else {
      loaded(entry, loaded);
    }
  }

  @Override
  public void functionLibrary(long address, long bytes) {
    libraries.accept(Memory.bytes(address, Math.toIntExact(bytes)));
  }

  private void loaded(RdbEntry read, long entry) {
    keysLoaded++;
    if (read.idleSeconds() != RdbEntry.NONE) {
      inspection.setIdleSeconds(entry, read.idleSeconds());
    }
    if (read.frequency() != RdbEntry.NONE) {
      inspection.setFrequency(entry, read.frequency());
    }
    afterKey.run();
  }

  private boolean shouldSkip(RdbEntry entry) {
    if (!wants(entry)) {
      return true;
    }
    if (entry.expireAtMillis() != RdbEntry.NONE && entry.expireAtMillis() < countedBefore) {
      keysExpired++;
    }
    return false;
  }

  private Database database(RdbEntry entry) {
    return keyspace.database(entry.database());
  }

  private static long expiry(RdbEntry entry) {
    return entry.expireAtMillis() == RdbEntry.NONE ? Database.NO_EXPIRY : entry.expireAtMillis();
  }
}
