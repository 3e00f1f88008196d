package dev.millrace.engine.admin.debug;

import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.struct.Intset;
import dev.millrace.engine.struct.Listpack;
import dev.millrace.engine.value.ModuleRdb;
import dev.millrace.engine.value.ValueSource;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Computes the digest of a collection from its RDB serialization. Unlike the in-memory layout, that
 * serialization is the same on all servers.
 *
 * <p>Element order matters for lists and streams, so they use {@link Sha1Mix#mix}. The other types
 * use the order-independent {@link Sha1Mix#xor}. Each type adds this data:
 *
 * <ul>
 *   <li>List: each element, first to last.
 *   <li>Set: each member.
 *   <li>Sorted set: one digest per member/score pair. The {@link DigestDialect} formats the score.
 *   <li>Hash: one digest per field/value pair. It includes the text {@code !!hexpire!!} if the
 *       field has a TTL, except in Valkey's dialect.
 *   <li>Stream: for each entry, the ID as {@code ms.seq}, then the fields and values.
 * </ul>
 *
 * <p>Field expiry times and consumer groups go into a separate digest.
 *
 * <p>Owned by: executor thread.
 */
final class ValueDigest {
  /** Redis's object type for all module values. */
  static final int MODULE_OBJECT = 5;

  private static final byte[] FIELD_EXPIRES = "!!hexpire!!".getBytes(StandardCharsets.US_ASCII);
  private static final long NO_EXPIRY = -1;
  private static final int NODE_PLAIN = 1;
  private static final int MODULE = ModuleRdb.TYPE;

  private static final int STREAM_DELETED = 1;
  private static final int STREAM_SAME_FIELDS = 2;

  private final Sha1Mix sha1;
  private final DigestDialect dialect;
  private final Element element = new Element();

  // A second digest, for the data that DEBUG DIGEST ignores, such as consumer groups.
  private final byte[] extraDigest = new byte[Sha1Mix.BYTES];

  ValueDigest(Sha1Mix sha1) {
    this(sha1, DigestDialect.REDIS_7_0);
  }

  ValueDigest(Sha1Mix sha1, DigestDialect dialect) {
    this.dialect = dialect;
    this.sha1 = sha1;
  }

  /**
   * Returns a digest of the data that DEBUG DIGEST ignores: field expiry times, consumer groups,
   * consumers and pending entries. It covers only the most recent call to {@link #value}.
   * Consumers' last-seen times are excluded, because they differ between servers.
   */
  byte[] extraDigest() {
    return extraDigest.clone();
  }

  /** Adds a non-string value to the digest. */
  void value(byte[] digest, int rdbType, ValueSource from) throws IOException {
    Arrays.fill(extraDigest, (byte) 0);
    switch (rdbType) {
      case 1 -> plainList(digest, from);
      case 2 -> set(digest, from);
      case 4 -> hash(digest, from, NO_EXPIRY);
      case 5 -> sortedSet(digest, from);
      case MODULE -> module(digest, from);
      case 11 -> intset(digest, from);
      case 16 -> listpackPairs(digest, from, false);
      case 17 -> listpackPairs(digest, from, true);
      case 18 -> list(digest, from);
      case 15, 19, 21 -> {
        stream(digest, from);
        groups(rdbType, from);
      }
      case 24 -> {
        hash(digest, from, from.eightBytes());
      }
      case 25 -> {
        from.eightBytes();
        listpackTriples(digest, from);
      }
      default -> throw new IOException("cannot compute the digest of RDB type " + rdbType);
    }
  }

  /**
   * Maps an RDB type to the object type that DEBUG DIGEST hashes.
   *
   * @throws IOException if the type is not supported
   */
  static int typeOf(int rdbType) throws IOException {
    return switch (rdbType) {
      case MODULE -> MODULE_OBJECT;
      case 1, 18 -> Entry.LIST;
      case 2, 11 -> Entry.SET;
      case 5, 17 -> Entry.ZSET;
      case 4, 16, 24, 25 -> Entry.HASH;
      case 15, 19, 21 -> Entry.STREAM;
      default -> throw new IOException("cannot compute the digest of RDB type " + rdbType);
    };
  }

  private void list(byte[] digest, ValueSource from) throws IOException {
    for (long nodes = from.length(); nodes > 0; nodes--) {
      boolean plain = from.length() == NODE_PLAIN;
      if (plain) {
        mix(digest, from);
        continue;
      }
      from.listpack();
      try (Region listpack = copy(from)) {
        long lp = listpack.address();
        for (int at = Listpack.first(lp); at != 0; at = Listpack.next(lp, at)) {
          sha1.mix(digest, element(lp, at));
        }
      }
    }
  }

  /** Hashes a module value: a type ID followed by tagged fields, terminated by tag 0. */
  private void module(byte[] digest, ValueSource from) throws IOException {
    from.number();
    for (int kind = (int) from.length(); kind != 0; kind = (int) from.length()) {
      switch (kind) {
        case 1, 2 -> sha1.mix(digest, Decimal.bytes(from.number()));
        case 4 -> sha1.mix(digest, Decimal.bytes(from.eightBytes()));
        case 5 -> mix(digest, from);
        default ->
            throw new IOException("cannot compute the digest of a module field of kind " + kind);
      }
    }
  }

  private void plainList(byte[] digest, ValueSource from) throws IOException {
    for (long elements = from.length(); elements > 0; elements--) {
      mix(digest, from);
    }
  }

  private void set(byte[] digest, ValueSource from) throws IOException {
    for (long members = from.length(); members > 0; members--) {
      from.string();
      sha1.xor(digest, from.address(), from.bytes());
    }
  }

  private void intset(byte[] digest, ValueSource from) throws IOException {
    from.string();
    try (Region intset = copy(from)) {
      for (int i = 0; i < Intset.count(intset.address()); i++) {
        sha1.xor(digest, Decimal.bytes(Intset.get(intset.address(), i)));
      }
    }
  }

  /**
   * Adds a Redis hash to the digest. The RDB stores each field's expiry time relative to the
   * earliest one, as {@code time - firstExpiry + 1}. A stored 0 means that the field has no TTL.
   */
  private void hash(byte[] digest, ValueSource from, long firstExpiry) throws IOException {
    for (long fields = from.length(); fields > 0; fields--) {
      long expiryDelta = firstExpiry == NO_EXPIRY ? 0 : from.length();
      byte[] pairDigest = new byte[Sha1Mix.BYTES];
      mix(pairDigest, from);
      byte[] fieldDigest = pairDigest.clone();
      mix(pairDigest, from);
      endPair(
          digest,
          pairDigest,
          fieldDigest,
          expiryDelta == 0 ? NO_EXPIRY : firstExpiry + expiryDelta - 1);
    }
  }

  private void sortedSet(byte[] digest, ValueSource from) throws IOException {
    for (long members = from.length(); members > 0; members--) {
      byte[] pairDigest = new byte[Sha1Mix.BYTES];
      mix(pairDigest, from);
      sha1.mix(pairDigest, dialect.score(Double.longBitsToDouble(from.eightBytes())));
      sha1.xor(digest, pairDigest);
    }
  }

  private void listpackPairs(byte[] digest, ValueSource from, boolean scores) throws IOException {
    from.listpack();
    try (Region listpack = copy(from)) {
      long lp = listpack.address();
      for (int at = Listpack.first(lp); at != 0; at = Listpack.next(lp, at)) {
        byte[] first = element(lp, at);
        at = Listpack.next(lp, at);
        byte[] second = element(lp, at);
        pair(digest, first, scores ? dialect.score(parse(second)) : second, NO_EXPIRY);
      }
    }
  }

  private void listpackTriples(byte[] digest, ValueSource from) throws IOException {
    from.listpack();
    try (Region listpack = copy(from)) {
      long lp = listpack.address();
      for (int at = Listpack.first(lp); at != 0; at = Listpack.next(lp, at)) {
        byte[] field = element(lp, at);
        at = Listpack.next(lp, at);
        byte[] value = element(lp, at);
        at = Listpack.next(lp, at);
        long expiry = integer(lp, at);
        pair(digest, field, value, expiry == 0 ? NO_EXPIRY : expiry);
      }
    }
  }

  private void pair(byte[] digest, byte[] first, byte[] second, long expiry) {
    byte[] pairDigest = new byte[Sha1Mix.BYTES];
    sha1.mix(pairDigest, first);
    byte[] firstDigest = pairDigest.clone();
    sha1.mix(pairDigest, second);
    endPair(digest, pairDigest, firstDigest, expiry);
  }

  /**
   * Adds a field/value or member/score pair to the digest. If a field has a TTL, its name and
   * expiry time also go into {@link #extraDigest}.
   *
   * @param pairDigest the digest of the whole pair; may be overwritten
   * @param firstDigest the digest of only the field name or member; may be overwritten
   */
  private void endPair(byte[] digest, byte[] pairDigest, byte[] firstDigest, long expiry) {
    if (expiry != NO_EXPIRY) {
      if (dialect.marksExpiringFields()) {
        sha1.xor(pairDigest, FIELD_EXPIRES);
      }
      sha1.mix(firstDigest, Decimal.bytes(expiry));
      sha1.xor(extraDigest, firstDigest);
    }
    sha1.xor(digest, pairDigest);
  }

  /**
   * Adds the entries of a Redis Stream to the digest. The RDB stores them in listpacks. Each
   * listpack is preceded by a big-endian base ID, and its entry IDs are relative to that base.
   */
  private void stream(byte[] digest, ValueSource from) throws IOException {
    for (long nodes = from.length(); nodes > 0; nodes--) {
      from.string();
      long ms = Long.reverseBytes(Memory.getLong(from.address()));
      long seq = Long.reverseBytes(Memory.getLong(from.address() + Long.BYTES));
      from.listpack();
      try (Region listpack = copy(from)) {
        streamNode(digest, listpack.address(), ms, seq);
      }
    }
  }

  /**
   * Adds a Redis Stream's metadata (such as its length and last ID) and its consumer groups to
   * {@link #extraDigest}. The order of the groups does not affect the result.
   */
  private void groups(int rdbType, ValueSource from) throws IOException {
    // The oldest stream format (RDB type 15) stores 3 numbers: the length and the last ID (ms,
    // seq). Newer formats add 5: the first ID (ms, seq), the highest deleted ID (ms, seq) and the
    // count of entries ever added.
    mixNumbers(extraDigest, from, rdbType == 15 ? 3 : 8);
    byte[] all = new byte[Sha1Mix.BYTES];
    for (long groups = from.length(); groups > 0; groups--) {
      byte[] group = new byte[Sha1Mix.BYTES];
      mix(group, from);
      mixNumbers(group, from, rdbType == 15 ? 2 : 3);
      for (long pending = from.length(); pending > 0; pending--) {
        mixLongs(group, from, 3);
        mixNumbers(group, from, 1);
      }
      for (long consumers = from.length(); consumers > 0; consumers--) {
        byte[] consumer = new byte[Sha1Mix.BYTES];
        mix(consumer, from);
        for (int times = rdbType == 21 ? 2 : 1; times > 0; times--) {
          from.eightBytes();
        }
        mixLongs(consumer, from, 2 * from.length());
        sha1.xor(group, consumer);
      }
      sha1.xor(all, group);
    }
    sha1.mix(extraDigest, all);
  }

  private void mixNumbers(byte[] digest, ValueSource from, int count) throws IOException {
    for (int i = 0; i < count; i++) {
      sha1.mix(digest, Decimal.bytes(from.number()));
    }
  }

  private void mixLongs(byte[] digest, ValueSource from, long count) throws IOException {
    for (long i = 0; i < count; i++) {
      sha1.mix(digest, Decimal.bytes(from.eightBytes()));
    }
  }

  /**
   * Adds one listpack of a Redis Stream to the digest, skipping deleted entries. The listpack
   * contains:
   *
   * <ul>
   *   <li>A header (Redis's "master entry"): live entry count, deleted entry count, field count,
   *       field names, 0.
   *   <li>For each entry: flags, ID delta (ms, seq), data, element count.
   * </ul>
   *
   * <p>If an entry has the same field names as the header, its data is just the values. Otherwise,
   * its data is a field count followed by field/value pairs.
   */
  private void streamNode(byte[] digest, long lp, long ms, long seq) {
    int at = Listpack.first(lp);
    at = Listpack.next(lp, at);
    at = Listpack.next(lp, at);
    byte[][] names = new byte[(int) integer(lp, at)][];
    for (int i = 0; i < names.length; i++) {
      at = Listpack.next(lp, at);
      names[i] = element(lp, at);
    }
    at = Listpack.next(lp, at);
    for (at = Listpack.next(lp, at); at != 0; at = Listpack.next(lp, at)) {
      long flags = integer(lp, at);
      at = Listpack.next(lp, at);
      long entryMs = ms + integer(lp, at);
      at = Listpack.next(lp, at);
      long entrySeq = seq + integer(lp, at);
      boolean sameFields = (flags & STREAM_SAME_FIELDS) != 0;
      boolean deleted = (flags & STREAM_DELETED) != 0;
      int fields = names.length;
      if (!sameFields) {
        at = Listpack.next(lp, at);
        fields = (int) integer(lp, at);
      }
      if (!deleted) {
        String id = Long.toUnsignedString(entryMs) + "." + Long.toUnsignedString(entrySeq);
        sha1.mix(digest, id.getBytes(StandardCharsets.US_ASCII));
      }
      for (int i = 0; i < fields; i++) {
        byte[] name;
        if (sameFields) {
          name = names[i];
        } else {
          at = Listpack.next(lp, at);
          name = element(lp, at);
        }
        at = Listpack.next(lp, at);
        if (!deleted) {
          sha1.mix(digest, name);
          sha1.mix(digest, element(lp, at));
        }
      }
      at = Listpack.next(lp, at);
    }
  }

  private byte[] element(long lp, int at) {
    Listpack.read(lp, at, element);
    return element.bytes();
  }

  private long integer(long lp, int at) {
    Listpack.read(lp, at, element);
    return element.isInteger()
        ? element.integer()
        : Decimal.parse(element.address(), element.length());
  }

  private static double parse(byte[] text) {
    String score = new String(text, StandardCharsets.US_ASCII);
    return switch (score) {
      case "inf" -> Double.POSITIVE_INFINITY;
      case "-inf" -> Double.NEGATIVE_INFINITY;
      default -> Double.parseDouble(score);
    };
  }

  /** Mixes in a string without copying it, because it may not fit on the heap. */
  private void mix(byte[] digest, ValueSource from) throws IOException {
    from.string();
    sha1.mix(digest, from.address(), from.bytes());
  }

  private static Region copy(ValueSource from) {
    Region region = new Region(Math.max(1, from.bytes()));
    Memory.copy(from.address(), region.address(), from.bytes());
    return region;
  }
}
