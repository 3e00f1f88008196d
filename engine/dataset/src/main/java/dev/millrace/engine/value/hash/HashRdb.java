package dev.millrace.engine.value.hash;

import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.struct.Listpack;
import dev.millrace.engine.struct.Walk;
import dev.millrace.engine.value.Packed;
import dev.millrace.engine.value.PackedOrTable;
import dev.millrace.engine.value.ValueFormatException;
import dev.millrace.engine.value.ValueSink;
import dev.millrace.engine.value.ValueSource;
import dev.millrace.engine.value.ZiplistReader;
import dev.millrace.engine.value.ZipmapReader;
import java.io.IOException;

/**
 * RDB serialization of hashes; the numbers below are RDB types. Writes plain field-value pairs (4)
 * for a large hash, the raw listpack (16) for a small one, and Redis 7.4's format (24) for a hash
 * with field TTLs.
 *
 * <p>Also reads the legacy zipmap (9) and ziplist (13), the listpack with TTLs (25), the 7.4
 * release candidate formats (22, 23), Valkey's format with TTLs, and templated hashes ({@link
 * HashTemplateRdb}).
 *
 * <p>Owned by: executor thread.
 */
final class HashRdb implements PackedOrTable.Rdb {
  static final int PLAIN = 4;
  static final int ZIPMAP = 9;
  static final int ZIPLIST = 13;
  static final int LISTPACK = 16;
  static final int WITH_EXPIRIES = 24;
  static final int LISTPACK_WITH_EXPIRIES = 25;
  private static final int WITH_EXPIRIES_EARLY = 22;
  private static final int LISTPACK_WITH_EXPIRIES_EARLY = 23;

  /**
   * Valkey's RDB type 22, offset by {@code RdbFormat.VALKEY_TYPE_OFFSET} to distinguish it from
   * Redis's type 22.
   */
  private static final int VALKEY_WITH_EXPIRIES = 0x100 + 22;

  private final HashType type;
  private final SlabAllocator memory;
  private final ZipmapReader zipmap = new ZipmapReader();
  private final ZiplistReader ziplist = new ZiplistReader();
  private final HashTemplateRdb templates = new HashTemplateRdb();
  private final Element element = new Element();

  HashRdb(HashType type, SlabAllocator memory) {
    this.type = type;
    this.memory = memory;
  }

  @Override
  public boolean reads(int rdbType) {
    return switch (rdbType) {
      case PLAIN, ZIPMAP, ZIPLIST, LISTPACK, WITH_EXPIRIES, LISTPACK_WITH_EXPIRIES -> true;
      case WITH_EXPIRIES_EARLY, LISTPACK_WITH_EXPIRIES_EARLY, VALKEY_WITH_EXPIRIES -> true;
      default -> HashTemplateRdb.reads(rdbType);
    };
  }

  @Override
  public void save(long entry, ValueSink to) {
    if (!type.isTable(entry)) {
      long lp = Packed.address(entry);
      to.type(LISTPACK);
      to.string(lp, Listpack.bytes(lp));
      return;
    }
    if (Entry.hasExpiringFields(entry)) {
      saveWithExpiries(entry, to);
      return;
    }
    to.type(PLAIN);
    to.length(type.length(entry));
    type.forEach(
        entry,
        (field, value) -> {
          to.string(field.address(), field.length());
          to.string(value.address(), value.length());
        });
  }

  private void saveWithExpiries(long entry, ValueSink to) {
    long base = beginWithExpiries(entry, to);
    type.forEachItem(entry, item -> saveExpiring(item, base, to));
  }

  private long beginWithExpiries(long entry, ValueSink to) {
    long base = FieldExpiry.next(entry);
    to.type(WITH_EXPIRIES);
    to.eightBytes(base);
    to.length(type.length(entry));
    return base;
  }

  private static void saveExpiring(long item, long base, ValueSink to) {
    long at = FieldItem.expireAt(item);
    to.length(at == FieldItem.NO_EXPIRY ? 0 : at - base + 1);
    saveItem(item, to);
  }

  private static void saveItem(long item, ValueSink to) {
    to.string(FieldItem.fieldAddress(item), FieldItem.fieldLength(item));
    to.string(FieldItem.valueAddress(item), FieldItem.valueLength(item));
  }

  /**
   * Starts saving a large hash incrementally, in the format of {@link #save}. Fields are written in
   * the order in which they are visited.
   */
  @Override
  public Walk startSaving(long entry, ValueSink to) {
    if (Entry.hasExpiringFields(entry)) {
      long base = beginWithExpiries(entry, to);
      return type.table().startWalk(entry, item -> saveExpiring(item, base, to));
    }
    to.type(PLAIN);
    to.length(type.length(entry));
    return type.table().startWalk(entry, item -> saveItem(item, to));
  }

  @Override
  public long load(
      int rdbType,
      ValueSource from,
      Database database,
      long keyAddress,
      int keyLength,
      long hash,
      long expireAt)
      throws IOException {
    if (rdbType == LISTPACK) {
      from.listpack();
      requireValid(from);
      long lp = from.address();
      return Listpack.count(lp) == 0
          ? 0
          : type.adopt(database, keyAddress, keyLength, hash, lp, expireAt);
    }
    try (HashLoading loading =
        new HashLoading(type, memory, database, keyAddress, keyLength, hash, expireAt)) {
      switch (rdbType) {
        case PLAIN -> plain(from, loading);
        case ZIPMAP -> zipmap(from, loading);
        case ZIPLIST -> ziplist(from, loading);
        // Expiry times are stored relative to the hash's earliest expiry, as (time - earliest + 1).
        // The EARLY type, from the Redis 7.4 release candidates, stores absolute times.
        case WITH_EXPIRIES -> withExpiries(from, from.eightBytes() - 1, loading);
        case WITH_EXPIRIES_EARLY -> withExpiries(from, 0, loading);
        case VALKEY_WITH_EXPIRIES -> valkeyWithExpiries(from, loading);
        case LISTPACK_WITH_EXPIRIES -> {
          from.eightBytes();
          listpackWithExpiries(from, loading);
        }
        case LISTPACK_WITH_EXPIRIES_EARLY -> listpackWithExpiries(from, loading);
        default -> templates.load(rdbType, from, loading);
      }
      return loading.finish();
    }
  }

  private void requireValid(ValueSource from) throws ValueFormatException {
    if (Listpack.count(from.address()) % 2 != 0
        || (from.isUntrusted() && hasDuplicateField(from.address()))) {
      throw corrupt();
    }
  }

  /** Looks for a duplicate field, using a temporary hash table of positions in the listpack. */
  private boolean hasDuplicateField(long lp) {
    long slots = 2 * Long.highestOneBit(Listpack.count(lp) + 1L);
    long positions = memory.allocate(slots * Integer.BYTES + Decimal.MAX_LENGTH);
    long digits = positions + slots * Integer.BYTES;
    Memory.fill(positions, slots * Integer.BYTES, (byte) 0);
    try {
      for (int pos = Listpack.first(lp);
          pos != 0;
          pos = Listpack.next(lp, Listpack.next(lp, pos))) {
        Listpack.read(lp, pos, element);
        long text = element.isInteger() ? digits : element.address();
        int length = element.isInteger() ? element.copyTo(digits) : element.length();
        for (long probe = Memory.hash(text, length); ; probe++) {
          long slot = positions + (probe & (slots - 1)) * Integer.BYTES;
          if (Memory.getInt(slot) == 0) {
            Memory.putInt(slot, pos);
            break;
          }
          Listpack.read(lp, Memory.getInt(slot), element);
          if (element.equalTo(text, length)) {
            return true;
          }
        }
      }
      return false;
    } finally {
      memory.free(positions);
    }
  }

  private static void plain(ValueSource from, HashLoading loading) throws IOException {
    for (long left = from.length(); left > 0; left--) {
      from.string();
      loading.field(from.address(), from.bytes());
      from.string();
      loading.value(from.address(), from.bytes());
    }
  }

  private static void withExpiries(ValueSource from, long base, HashLoading loading)
      throws IOException {
    for (long left = from.length(); left > 0; left--) {
      long offset = from.length();
      from.string();
      loading.field(from.address(), from.bytes());
      from.string();
      loading.value(from.address(), from.bytes());
      loading.expire(offset == 0 ? FieldItem.NO_EXPIRY : base + offset);
    }
  }

  private static void valkeyWithExpiries(ValueSource from, HashLoading loading) throws IOException {
    for (long left = from.length(); left > 0; left--) {
      from.string();
      loading.field(from.address(), from.bytes());
      from.string();
      loading.value(from.address(), from.bytes());
      long at = from.eightBytes();
      loading.expire(at == -1 ? FieldItem.NO_EXPIRY : at);
    }
  }

  private void listpackWithExpiries(ValueSource from, HashLoading loading) throws IOException {
    from.listpack();
    long lp = from.address();
    if (Listpack.count(lp) % 3 != 0) {
      throw corrupt();
    }
    for (int pos = Listpack.first(lp); pos != 0; pos = Listpack.next(lp, pos)) {
      Listpack.read(lp, pos, element);
      loading.field(element);
      pos = Listpack.next(lp, pos);
      Listpack.read(lp, pos, element);
      loading.value(element);
      pos = Listpack.next(lp, pos);
      Listpack.read(lp, pos, element);
      if (!element.isInteger()) {
        throw corrupt();
      }
      loading.expire(element.integer() == 0 ? FieldItem.NO_EXPIRY : element.integer());
    }
  }

  private void zipmap(ValueSource from, HashLoading loading) throws IOException {
    from.string();
    zipmap.open(from.address(), from.bytes());
    while (zipmap.next()) {
      loading.field(zipmap.fieldAddress(), zipmap.fieldLength());
      loading.value(zipmap.valueAddress(), zipmap.valueLength());
    }
  }

  private void ziplist(ValueSource from, HashLoading loading) throws IOException {
    from.string();
    ziplist.open(from.address(), from.bytes());
    boolean isField = true;
    while (ziplist.next()) {
      ziplist.read(element);
      if (isField) {
        loading.field(element);
      } else {
        loading.value(element);
      }
      isField = !isField;
    }
    if (!isField) {
      throw corrupt();
    }
  }

  static ValueFormatException corrupt() {
    return new ValueFormatException("a corrupt hash");
  }
}
