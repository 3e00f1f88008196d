package dev.millrace.engine.value.set;

import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.struct.Intset;
import dev.millrace.engine.struct.Listpack;
import dev.millrace.engine.struct.Walk;
import dev.millrace.engine.value.Packed;
import dev.millrace.engine.value.PackedOrTable;
import dev.millrace.engine.value.ValueFormatException;
import dev.millrace.engine.value.ValueSink;
import dev.millrace.engine.value.ValueSource;
import java.io.IOException;

/**
 * RDB serialization of sets. An intset is written verbatim (type 11), any other set as a plain list
 * of members (type 2). The listpack of Redis 7.2 (type 20) can also be read.
 *
 * <p>Owned by: executor thread.
 */
final class SetRdb implements PackedOrTable.Rdb {
  static final int PLAIN = 2;
  static final int INTSET = 11;
  static final int LISTPACK = 20;

  private final SetType type;
  private final Element element = new Element();

  SetRdb(SetType type) {
    this.type = type;
  }

  @Override
  public boolean reads(int rdbType) {
    return rdbType == PLAIN || rdbType == INTSET || rdbType == LISTPACK;
  }

  @Override
  public void save(long entry, ValueSink to) {
    if (Entry.encoding(entry) == SetType.INTSET) {
      long set = Packed.address(entry);
      to.type(INTSET);
      to.string(set, Intset.bytes(set));
      return;
    }
    to.type(PLAIN);
    to.length(type.size(entry));
    type.forEach(
        entry,
        member -> {
          if (member.isInteger()) {
            to.integer(member.integer());
          } else {
            to.string(member.address(), member.length());
          }
        });
  }

  /**
   * Starts saving a large set incrementally, in the format of {@link #save}. Members are written in
   * the order in which they are visited.
   */
  @Override
  public Walk startSaving(long entry, ValueSink to) {
    to.type(PLAIN);
    to.length(type.size(entry));
    return type.table()
        .startWalk(entry, item -> to.string(MemberItem.address(item), MemberItem.length(item)));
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
    Loading loading = new Loading(database, keyAddress, keyLength, hash, expireAt);
    try {
      switch (rdbType) {
        case PLAIN -> plain(from, loading);
        case INTSET -> {
          from.string();
          if (!Intset.isValid(from.address(), from.bytes())) {
            throw corrupt();
          }
          return Intset.count(from.address()) == 0
              ? 0
              : type.adoptIntset(database, keyAddress, keyLength, hash, from.address(), expireAt);
        }
        default -> listpack(from, loading);
      }
    } catch (Throwable e) {
      loading.undo();
      throw e;
    }
    return loading.entry;
  }

  private static void plain(ValueSource from, Loading loading) throws IOException {
    long count = from.length();
    for (long left = count; left > 0; left--) {
      from.string();
      if (from.bytes() > Integer.MAX_VALUE) {
        throw corrupt();
      }
      loading.add(from.address(), (int) from.bytes(), count);
    }
  }

  private void listpack(ValueSource from, Loading loading) throws IOException {
    from.listpack();
    long lp = from.address();
    int count = Listpack.count(lp);
    for (int pos = Listpack.first(lp); pos != 0; pos = Listpack.next(lp, pos)) {
      Listpack.read(lp, pos, element);
      loading.add(element, count);
    }
  }

  private static ValueFormatException corrupt() {
    return new ValueFormatException("a corrupt set");
  }

  /** A partially loaded set. */
  private final class Loading {
    private final Database database;
    private final long keyAddress;
    private final int keyLength;
    private final long hash;
    private final long expireAt;
    private long entry;

    Loading(Database database, long keyAddress, int keyLength, long hash, long expireAt) {
      this.database = database;
      this.keyAddress = keyAddress;
      this.keyLength = keyLength;
      this.hash = hash;
      this.expireAt = expireAt;
    }

    void add(Element member, long declaredCount) throws ValueFormatException {
      if (member.isInteger()) {
        add(type.numberText(member.integer()), member.length(), declaredCount);
      } else {
        add(member.address(), member.length(), declaredCount);
      }
    }

    void add(long address, int length, long declaredCount) throws ValueFormatException {
      if (entry == 0) {
        // Start with an intset only if the first member is an integer, and the member count in the
        // RDB is within the intset limit.
        boolean numbers = declaredCount <= type.intsetMax() && Decimal.isLong(address, length);
        entry = type.create(database, keyAddress, keyLength, hash, numbers, expireAt);
      }
      entry = type.add(database, entry, hash, address, length);
      if (!type.changed()) {
        throw corrupt();
      }
    }

    void undo() {
      if (entry != 0) {
        database.delete(entry, hash);
      }
    }
  }
}
