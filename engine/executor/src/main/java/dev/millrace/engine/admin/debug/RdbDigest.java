package dev.millrace.engine.admin.debug;

import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.snapshot.RdbEntry;
import dev.millrace.engine.snapshot.RdbReader;
import dev.millrace.engine.snapshot.RdbVisitor;
import dev.millrace.engine.value.ValueSource;
import java.io.IOException;
import java.nio.channels.ReadableByteChannel;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/**
 * Computes a dataset's DEBUG DIGEST from its RDB, independent of key order.
 *
 * <p>Finer digests help to find where two datasets differ. The keys are divided into {@value
 * #PARTS} partitions by the low bits of their CRC-32C, and each partition gets a digest. The caller
 * can also request one digest per key for chosen partitions. Unlike DEBUG DIGEST, these finer
 * digests also cover consumer groups and the expiry times of keys and fields.
 *
 * <p>Owned by: one thread; any thread may read the finished result.
 */
public final class RdbDigest implements RdbVisitor {
  /** The number of partitions into which keys are hashed. */
  public static final int PARTS = 4096;

  private static final byte[] NOTHING = new byte[Sha1Mix.BYTES];

  private final Sha1Mix sha1 = new Sha1Mix();
  private final ValueDigest values = new ValueDigest(sha1);
  private final CRC32C crc = new CRC32C();
  private final Map<Integer, byte[]> databases = new TreeMap<>();
  private final Map<Integer, byte[]> parts = new TreeMap<>();
  private final Map<Integer, Map<Key, String>> keysOf = new TreeMap<>();
  private long keys;

  /**
   * A key qualified by its database.
   *
   * @param name the key's bytes
   */
  public record Key(int database, byte[] name) implements Comparable<Key> {
    @Override
    public int compareTo(Key other) {
      int byDatabase = Integer.compare(database, other.database);
      return byDatabase != 0 ? byDatabase : Arrays.compareUnsigned(name, other.name);
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Key key && compareTo(key) == 0;
    }

    @Override
    public int hashCode() {
      return 31 * database + Arrays.hashCode(name);
    }
  }

  private RdbDigest(Set<Integer> wantedParts) {
    wantedParts.forEach(part -> keysOf.put(part, new TreeMap<>()));
  }

  /**
   * Reads a whole RDB.
   *
   * @param databaseCount the number of databases
   * @param wantedParts partitions for which per-key digests are also computed
   * @throws IOException if the RDB is unreadable or corrupt
   */
  public static RdbDigest of(ReadableByteChannel rdb, int databaseCount, Set<Integer> wantedParts)
      throws IOException {
    RdbDigest digest = new RdbDigest(wantedParts);
    try (RdbReader reader = new RdbReader(rdb, databaseCount, true)) {
      reader.read(digest);
    }
    return digest;
  }

  /** Number of keys. */
  public long keys() {
    return keys;
  }

  /** Returns the DEBUG DIGEST of the whole dataset, as 40 hex digits. */
  public String all() {
    byte[] all = new byte[Sha1Mix.BYTES];
    databases.forEach((database, keysDigest) -> {
      sha1.mix(all, DatasetDigest.number(database));
      Sha1Mix.combine(all, keysDigest);
    });
    return HexFormat.of().formatHex(all);
  }

  /**
   * Keys are hashed into {@value #PARTS} partitions. Returns the digest of each non-empty
   * partition, sorted by partition number.
   */
  public Map<Integer, String> parts() {
    Map<Integer, String> hex = new TreeMap<>();
    parts.forEach((part, digest) -> hex.put(part, HexFormat.of().formatHex(digest)));
    return hex;
  }

  /**
   * Returns the digest of each key in one hash partition, sorted by database and key. The result is
   * empty unless the partition was passed to {@link #of}.
   */
  public Map<Key, String> keysOf(int part) {
    return keysOf.getOrDefault(part, Map.of());
  }

  @Override
  public void string(RdbEntry entry, long valueAddress, long valueLength) {
    byte[] key = entry.key();
    byte[] keyDigest = begin(key, Entry.STRING);
    sha1.mix(keyDigest, valueAddress, valueLength);
    end(entry, key, keyDigest, NOTHING);
  }

  @Override
  public void integer(RdbEntry entry, long value) {
    byte[] key = entry.key();
    byte[] keyDigest = begin(key, Entry.STRING);
    sha1.mix(keyDigest, Decimal.bytes(value));
    end(entry, key, keyDigest, NOTHING);
  }

  @Override
  public void value(RdbEntry entry, int rdbType, ValueSource from) throws IOException {
    byte[] key = entry.key();
    byte[] keyDigest = begin(key, ValueDigest.typeOf(rdbType));
    values.value(keyDigest, rdbType, from);
    end(entry, key, keyDigest, values.extraDigest());
  }

  private byte[] begin(byte[] key, int type) {
    byte[] keyDigest = new byte[Sha1Mix.BYTES];
    sha1.mix(keyDigest, key);
    sha1.mix(keyDigest, DatasetDigest.number(type));
    return keyDigest;
  }

  private void end(RdbEntry entry, byte[] key, byte[] keyDigest, byte[] extra) {
    if (entry.expireAtMillis() != RdbEntry.NONE) {
      sha1.xor(keyDigest, DatasetDigest.EXPIRE);
    }
    keys++;
    sha1.xor(databases.computeIfAbsent(entry.database(), RdbDigest::emptyDigest), keyDigest);
    crc.reset();
    crc.update(key);
    int part = (int) (crc.getValue() % PARTS);
    byte[] exact = keyDigest.clone();
    sha1.mix(exact, extra);
    sha1.mix(exact, Decimal.bytes(entry.expireAtMillis()));
    byte[] withDatabase = exact.clone();
    sha1.mix(withDatabase, DatasetDigest.number(entry.database()));
    sha1.xor(parts.computeIfAbsent(part, RdbDigest::emptyDigest), withDatabase);
    Map<Key, String> wanted = keysOf.get(part);
    if (wanted != null) {
      wanted.put(new Key(entry.database(), key), HexFormat.of().formatHex(exact));
    }
  }

  private static byte[] emptyDigest(int unused) {
    return new byte[Sha1Mix.BYTES];
  }
}
