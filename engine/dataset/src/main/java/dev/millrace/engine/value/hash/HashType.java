package dev.millrace.engine.value.hash;

import dev.millrace.engine.keyspace.CompactionCursor;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.DictWalks;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.struct.EntryVisitor;
import dev.millrace.engine.struct.Listpack;
import dev.millrace.engine.value.EncodingLimits;
import dev.millrace.engine.value.ItemTable;
import dev.millrace.engine.value.Packed;
import dev.millrace.engine.value.PackedOrTable;
import dev.millrace.engine.value.Sample;
import java.util.random.RandomGenerator;

/**
 * The hash type. A small hash is a listpack of alternating fields and values in insertion order
 * ({@link Packed}); a large one is a dict of {@link FieldItem}s ({@link ItemTable}). The thresholds
 * are {@code hash-max-listpack-entries} and {@code hash-max-listpack-value}, and a hash never
 * converts back.
 *
 * <p>A hash is never empty: the caller must delete the key after removing the last field. A method
 * that returns an entry may have moved it. Field and value arguments must not point into the hash.
 *
 * <p>Owned by: executor thread.
 */
public final class HashType extends PackedOrTable {
  static final int LISTPACK = 0;
  static final int TABLE = 1;

  /** The expiry value of a field without a TTL. */
  public static final long NO_EXPIRY = FieldItem.NO_EXPIRY;

  /** Returned by {@link #expireAt} for a missing field. */
  public static final long NO_FIELD = -2;

  private static final int FIELDS_DELETED_MAX = 1024;

  private final EncodingLimits settings;
  private final RandomGenerator random;
  private final ItemTable table;
  private final FieldOrder order;
  private final FieldExpiry expiry;
  private final FieldSampling sampling;
  private final FieldTable large;
  private final HashRdb rdb;

  /** A scratch buffer for formatting numbers. */
  private final long text;

  private final Element scratch = new Element();
  private final Element currentField = new Element();
  private final Element currentValue = new Element();
  private final EntryVisitor visitItem = this::visitItem;
  private FieldVisitor visitor = (field, value) -> {};
  private boolean changed;

  public HashType(
      SlabAllocator memory,
      EncodingLimits settings,
      Keyspace keyspace,
      Region scratch,
      DictWalks walks) {
    super(memory);
    this.settings = settings;
    this.random = keyspace.random();
    this.table = new ItemTable(memory, FieldItem.KEYS, walks);
    this.order = new FieldOrder(memory);
    this.expiry = new FieldExpiry(keyspace, table, order);
    this.sampling = new FieldSampling(table, order, expiry, random);
    this.large = new FieldTable(memory, table, order, expiry);
    this.rdb = new HashRdb(this, memory);
    this.text = scratch.address();
  }

  // Reading

  /** The number of fields, including expired fields that are not yet deleted. */
  public long length(long entry) {
    return isTable(entry) ? ItemTable.size(entry) : Listpack.count(Packed.address(entry)) / 2;
  }

  /** The number of unexpired fields, which {@link #forEach} visits. */
  public long liveLength(long entry) {
    return isTable(entry) ? expiry.liveLength(entry) : length(entry);
  }

  /**
   * Looks up a field.
   *
   * @param value receives the value, which is valid until the hash changes
   * @return whether the field exists
   */
  public boolean get(long entry, long fieldAddress, int fieldLength, Element value) {
    if (isTable(entry)) {
      table.open(entry);
      long item = table.find(fieldAddress, fieldLength);
      if (item == 0 || expiry.isExpired(item)) {
        return false;
      }
      value.string(FieldItem.valueAddress(item), FieldItem.valueLength(item));
      return true;
    }
    long lp = Packed.address(entry);
    int pos = Listpack.find(lp, Listpack.first(lp), fieldAddress, fieldLength, 1);
    if (pos == 0) {
      return false;
    }
    Listpack.read(lp, Listpack.next(lp, pos), value);
    return true;
  }

  public boolean contains(long entry, long fieldAddress, int fieldLength) {
    return get(entry, fieldAddress, fieldLength, scratch);
  }

  /** Visits every unexpired field: in insertion order for a listpack, otherwise unordered. */
  public void forEach(long entry, FieldVisitor to) {
    if (isTable(entry)) {
      visitor = to;
      table.open(entry);
      table.dict.forEach(visitItem);
      return;
    }
    long lp = Packed.address(entry);
    for (int pos = Listpack.first(lp); pos != 0; pos = Listpack.next(lp, pos)) {
      pos = readPair(lp, pos);
      to.visit(currentField, currentValue);
    }
  }

  private int readPair(long lp, int pos) {
    Listpack.read(lp, pos, currentField);
    int valuePos = Listpack.next(lp, pos);
    Listpack.read(lp, valuePos, currentValue);
    return valuePos;
  }

  @Override
  protected ItemTable table() {
    return table;
  }

  /** Visits every item of a table-encoded hash, including expired ones. */
  void forEachItem(long entry, EntryVisitor to) {
    table.open(entry);
    table.dict.forEach(to);
  }

  private void visitItem(long item) {
    if (!expiry.isExpired(item)) {
      readItem(item, currentField, currentValue);
      visitor.visit(currentField, currentValue);
    }
  }

  private static void readItem(long item, Element field, Element value) {
    field.string(FieldItem.fieldAddress(item), FieldItem.fieldLength(item));
    value.string(FieldItem.valueAddress(item), FieldItem.valueLength(item));
  }

  /**
   * One HSCAN step. A field that is present for the whole scan is visited at least once; a listpack
   * is visited in a single step.
   *
   * @return the next cursor, 0 at the end
   */
  public long scan(long entry, long cursor, FieldVisitor to) {
    if (!isTable(entry)) {
      forEach(entry, to);
      return 0;
    }
    visitor = to;
    table.open(entry);
    return table.dict.scan(cursor, visitItem);
  }

  /**
   * Picks a random field, approximately uniformly.
   *
   * @return false if all fields have expired
   */
  public boolean random(long entry, Element field, Element value) {
    if (!isTable(entry)) {
      long lp = Packed.address(entry);
      int pos = Listpack.seek(lp, 2L * random.nextInt(Listpack.count(lp) / 2));
      Listpack.read(lp, pos, field);
      Listpack.read(lp, Listpack.next(lp, pos), value);
      return true;
    }
    long item = sampling.pick(entry);
    if (item != 0) {
      readItem(item, field, value);
    }
    return item != 0;
  }

  /** Visits {@code count} distinct random fields, or all fields if there are fewer. */
  public void sample(long entry, long count, FieldVisitor to) {
    if (isTable(entry)) {
      visitor = to;
      sampling.sample(entry, count, visitItem);
    } else {
      long[] left = {length(entry), count};
      forEach(
          entry,
          (field, value) -> {
            if (Sample.selectsNext(left, random)) {
              to.visit(field, value);
            }
          });
    }
  }

  // Modification

  /**
   * Creates an empty hash under an absent key. The caller must then add at least one field.
   *
   * @return the entry
   */
  public long create(Database database, long keyAddress, int keyLength, long hash) {
    return create(database, keyAddress, keyLength, hash, Database.NO_EXPIRY);
  }

  long create(Database database, long keyAddress, int keyLength, long hash, long expireAt) {
    return Packed.createListpack(
        database, keyAddress, keyLength, hash, Entry.HASH, LISTPACK, expireAt);
  }

  /**
   * Prepares a hash for new fields and values. If they are too long for a listpack, converts the
   * hash to a hash table.
   *
   * @param longest length of the longest new field or value
   * @param totalBytes total length of the new fields and values
   * @return the entry
   */
  public long prepare(Database database, long entry, long hash, long longest, long totalBytes) {
    if (!isTable(entry) && !fits(entry, longest, totalBytes)) {
      return convert(database, entry, hash);
    }
    return entry;
  }

  private boolean fits(long entry, long longest, long totalBytes) {
    return longest <= settings.hashMaxListpackValue()
        && Listpack.bytes(Packed.address(entry)) + totalBytes <= Packed.LISTPACK_BYTES_MAX;
  }

  /**
   * Sets a field and clears its TTL; {@link #changed} reports whether it is new.
   *
   * @return the entry
   */
  public long set(
      Database database,
      long entry,
      long hash,
      long fieldAddress,
      int fieldLength,
      long valueAddress,
      int valueLength) {
    return set(database, entry, hash, fieldAddress, fieldLength, valueAddress, valueLength, false);
  }

  private long set(
      Database database,
      long entry,
      long hash,
      long fieldAddress,
      int fieldLength,
      long valueAddress,
      int valueLength,
      boolean keepExpiry) {
    long current =
        prepare(
            database,
            entry,
            hash,
            Math.max(fieldLength, valueLength),
            (long) fieldLength + valueLength);
    if (isTable(current)) {
      long result =
          large.set(
              database,
              current,
              hash,
              fieldAddress,
              fieldLength,
              valueAddress,
              valueLength,
              keepExpiry);
      changed = large.changed();
      return result;
    }
    long lp = Packed.address(current);
    int length = Listpack.bytes(lp);
    int pos = Listpack.find(lp, Listpack.first(lp), fieldAddress, fieldLength, 1);
    changed = pos == 0;
    if (pos != 0) {
      pos = Listpack.next(lp, pos);
      int growth = Listpack.replaceGrowth(lp, pos, valueAddress, valueLength);
      current = packed.reserve(database, current, hash, length, length + Math.max(0, growth));
      Listpack.replace(Packed.address(current), pos, valueAddress, valueLength);
      if (growth < 0) {
        current = packed.shrink(database, current, hash, length + growth);
      }
      return convertIfLong(database, current, hash);
    }
    int growth =
        Listpack.encodedBytes(fieldAddress, fieldLength)
            + Listpack.encodedBytes(valueAddress, valueLength);
    current = packed.reserve(database, current, hash, length, length + growth);
    lp = Packed.address(current);
    Listpack.insert(lp, Listpack.end(lp), fieldAddress, fieldLength);
    Listpack.insert(lp, Listpack.end(lp), valueAddress, valueLength);
    return convertIfLong(database, current, hash);
  }

  /**
   * Converts a listpack to a hash table if it has too many fields. As in Redis, this is checked
   * even when a field is only overwritten, because the configured limit may have been lowered.
   */
  private long convertIfLong(Database database, long entry, long hash) {
    return length(entry) > settings.hashMaxListpackEntries()
        ? convert(database, entry, hash)
        : entry;
  }

  /** Sets a new or existing field to an integer, preserving its TTL. */
  public long set(
      Database database, long entry, long hash, long fieldAddress, int fieldLength, long number) {
    int length = Decimal.format(number, text);
    return set(database, entry, hash, fieldAddress, fieldLength, text, length, true);
  }

  /** Sets a new or existing field to a formatted number, preserving its TTL. */
  public long set(
      Database database, long entry, long hash, long fieldAddress, int fieldLength, byte[] value) {
    Memory.put(text, value, 0, value.length);
    return set(database, entry, hash, fieldAddress, fieldLength, text, value.length, true);
  }

  /**
   * Removes a field; {@link #changed} reports whether it existed. The caller must delete the key if
   * the hash becomes empty.
   *
   * @return the entry
   */
  public long remove(Database database, long entry, long hash, long fieldAddress, int fieldLength) {
    if (isTable(entry)) {
      long result = large.remove(database, entry, hash, fieldAddress, fieldLength);
      changed = large.changed();
      return result;
    }
    long lp = Packed.address(entry);
    int pos = Listpack.find(lp, Listpack.first(lp), fieldAddress, fieldLength, 1);
    changed = pos != 0;
    if (!changed) {
      return entry;
    }
    database.aboutToChange(hash);
    Listpack.remove(lp, pos, 2);
    return packed.shrink(database, entry, hash, Listpack.bytes(lp));
  }

  /**
   * Deletes the field if it has expired. Also deletes the key if the hash becomes empty. Does
   * nothing unless this server deletes expired keys on access, as a master does.
   *
   * <p>A write command must first call this for each field that it depends on. The deletion then
   * precedes the write in the replication stream and the AOF, so replaying the write gives the same
   * result.
   *
   * @return the entry, or 0 if the key was deleted
   */
  public long deleteIfExpired(
      Database database, long entry, long hash, long fieldAddress, int fieldLength) {
    if (!expiry.isDue(entry) || !expiry.deletes() || contains(entry, fieldAddress, fieldLength)) {
      return entry;
    }
    long current = large.remove(database, entry, hash, fieldAddress, fieldLength);
    if (length(current) > 0) {
      return current;
    }
    database.delete(current, hash);
    return 0;
  }

  /**
   * Deletes a bounded number of expired fields, and the key if no field remains. Returns whether it
   * has deleted any.
   */
  public boolean deleteSomeExpired(Database database, long entry) {
    return expiry.isDue(entry)
        && expiry.deletes()
        && expireSome(database, entry, FIELDS_DELETED_MAX) > 0;
  }

  /** Whether the last {@link #set} added a field, or the last {@link #remove} removed one. */
  public boolean changed() {
    return changed;
  }

  // Field expiry

  /** Sets the listener for expired fields. */
  public void onFieldExpired(FieldExpiredListener listener) {
    expiry.onExpired(listener);
  }

  /**
   * Returns a field's expiry in Unix milliseconds, {@link #NO_EXPIRY} if it has none, or {@link
   * #NO_FIELD} if the field is missing.
   */
  public long expireAt(long entry, long fieldAddress, int fieldLength) {
    if (!isTable(entry)) {
      return contains(entry, fieldAddress, fieldLength) ? NO_EXPIRY : NO_FIELD;
    }
    table.open(entry);
    long item = table.find(fieldAddress, fieldLength);
    return item == 0 || expiry.isExpired(item) ? NO_FIELD : FieldItem.expireAt(item);
  }

  /** Whether every field has an expiry before this time. */
  public boolean allFieldsExpireBefore(long entry, long millis) {
    return Entry.hasExpiringFields(entry) && order.countBefore(entry, millis) == length(entry);
  }

  /**
   * Sets an existing field's expiry, or clears it with {@link #NO_EXPIRY}.
   *
   * @return the entry
   */
  public long expire(
      Database database, long entry, long hash, long fieldAddress, int fieldLength, long atMillis) {
    if (atMillis == NO_EXPIRY && !Entry.hasExpiringFields(entry)) {
      return entry;
    }
    long current = isTable(entry) ? entry : convert(database, entry, hash);
    return large.expire(database, current, hash, fieldAddress, fieldLength, atMillis);
  }

  @Override
  public int expireSome(Database database, long entry, int effort) {
    return large.expireSome(database, entry, effort);
  }

  /** Converts a hash from listpack to table encoding. */
  long convert(Database database, long entry, long hash) {
    database.aboutToChange(hash);
    long lp = Packed.address(entry);
    table.create(Listpack.count(lp) / 2);
    for (int pos = Listpack.first(lp); pos != 0; pos = Listpack.next(lp, pos)) {
      pos = readPair(lp, pos);
      large.addPacked(currentField, currentValue);
    }
    long converted = packed.releaseForTable(database, entry, hash, TABLE, ItemTable.STATE_BYTES);
    table.store(converted);
    return converted;
  }

  /**
   * Stores a listpack as a hash under a new key. Converts to a hash table if there are too many
   * fields.
   */
  long adopt(Database database, long keyAddress, int keyLength, long hash, long lp, long expireAt) {
    long entry =
        packed.create(
            database,
            keyAddress,
            keyLength,
            hash,
            Entry.HASH,
            LISTPACK,
            lp,
            Listpack.bytes(lp),
            expireAt);
    return convertIfLong(database, entry, hash);
  }

  @Override
  protected boolean isTable(long entry) {
    return Entry.encoding(entry) != LISTPACK;
  }

  // ValueType implementation

  @Override
  public String name() {
    return "hash";
  }

  @Override
  public String encodingName(long entry) {
    if (!isTable(entry)) {
      return "listpack";
    }
    boolean mayBeListpackEx = Entry.hasExpiringFields(entry) && !settings.usesRedis70Names();
    return mayBeListpackEx && isWithinListpackLimits(entry) ? "listpackex" : "hashtable";
  }

  /**
   * Whether Redis would report the encoding listpackex for this hash. Millrace itself always stores
   * a hash with field TTLs as a hash table.
   */
  private boolean isWithinListpackLimits(long entry) {
    if (length(entry) > settings.hashMaxListpackEntries()) {
      return false;
    }
    int[] longest = {0};
    forEach(
        entry,
        (field, value) ->
            longest[0] = Math.max(longest[0], Math.max(field.length(), value.length())));
    return longest[0] <= settings.hashMaxListpackValue();
  }

  @Override
  public long externalBytes(long entry) {
    return super.externalBytes(entry) + order.memoryBytes(entry);
  }

  @Override
  public boolean freeSome(long entry, int effort) {
    return order.freeSome(entry, effort) || super.freeSome(entry, effort);
  }

  @Override
  protected boolean compactTable(long entry, CompactionCursor cursor, BlockMover mover) {
    return large.compact(entry, cursor, mover);
  }

  @Override
  public long membersDict(long entry) {
    return Entry.encoding(entry) == TABLE ? Entry.inlineAddress(entry) : 0;
  }

  @Override
  public void duplicate(long from, long to) {
    if (!isTable(from)) {
      packed.duplicate(from, to, Listpack.bytes(Packed.address(from)));
      return;
    }
    large.duplicate(from, to);
  }

  @Override
  protected Rdb rdb() {
    return rdb;
  }
}
