package dev.millrace.engine.bloom;

import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.keyspace.CompactionCursor;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.BlockWalks;
import dev.millrace.engine.struct.Walk;
import dev.millrace.engine.value.ModuleType;
import dev.millrace.engine.value.SliceSink;
import dev.millrace.engine.value.ValueSink;
import dev.millrace.engine.value.ValueSource;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;

/**
 * The Bloom filter value type: a compact probabilistic set that grows by adding sub-filters ({@link
 * BloomChain}). The entry holds the address of the chain.
 *
 * <p>In an RDB, a value has the module type {@code MBbloom--} and RedisBloom 2's format, so files
 * are interchangeable with a Redis that has that module.
 *
 * <p>Owned by: executor thread.
 */
final class BloomType implements ModuleType {
  /** The default false positive rate. */
  static final double DEFAULT_ERROR = 0.01;

  /** The default capacity of the first sub-filter. */
  static final long DEFAULT_CAPACITY = 100;

  /** The default growth factor between sub-filters. */
  static final int DEFAULT_GROWTH = 2;

  private static final int CHAIN = 0;
  private static final int INLINE_BYTES = 8;

  /**
   * Lazy freeing releases bit arrays in chunks of this size. Each chunk counts as 1 in {@link
   * #freeEffort}.
   */
  private static final long CHUNK_BYTES = 256 * 1024;

  // The sizes of RedisBloom's structs, which BF.INFO includes in the reported size.
  private static final int REPORTED_CHAIN_BYTES = 32;
  private static final int REPORTED_FILTER_BYTES = 64;

  private final int entryType;
  private final SlabAllocator memory;
  private final BloomRdb rdb;
  private final BlockWalks walks;

  BloomType(int entryType, SlabAllocator memory, BlockWalks walks) {
    this.entryType = entryType;
    this.walks = walks;
    this.memory = memory;
    this.rdb = new BloomRdb(memory);
  }

  private static long chain(long entry) {
    return Memory.getLong(Entry.inlineAddress(entry));
  }

  boolean isFilter(long entry) {
    return Entry.type(entry) == entryType;
  }

  /** Throws WRONGTYPE if the entry holds another type. A missing key (0) is accepted. */
  void require(long entry) {
    if (entry != 0 && !isFilter(entry)) {
      throw CommandError.WRONG_TYPE;
    }
  }

  /** Whether a new filter with these parameters would stay within the size limit. */
  boolean canCreate(long capacity, double error, boolean scales) {
    int options = scales ? 0 : BloomChain.OPTION_NO_SCALING;
    return BloomChain.bitsFor(capacity, BloomChain.firstError(error, options)) > 0;
  }

  /**
   * Creates an empty filter at a key that does not exist. Requires {@link #canCreate}.
   *
   * @param growth the growth factor between sub-filters; ignored for a non-scaling filter
   * @return the entry
   */
  long create(
      Database database,
      long keyAddress,
      int keyLength,
      long hash,
      long capacity,
      double error,
      int growth,
      boolean scales) {
    int options =
        BloomChain.OPTION_NO_ROUNDING
            | BloomChain.OPTION_64_BIT
            | (scales ? 0 : BloomChain.OPTION_NO_SCALING);
    long empty = BloomChain.create(memory, options, growth);
    double first = BloomChain.firstError(error, options);
    long chain = BloomChain.extend(memory, empty, capacity, first);
    assert chain != 0 : "canCreate was not asked";
    return put(database, keyAddress, keyLength, hash, Database.NO_EXPIRY, chain);
  }

  private long put(
      Database database, long keyAddress, int keyLength, long hash, long expireAt, long chain) {
    long entry =
        database.put(keyAddress, keyLength, hash, entryType, CHAIN, true, INLINE_BYTES, expireAt);
    Memory.putLong(Entry.inlineAddress(entry), chain);
    return entry;
  }

  /** The result of adding an item. */
  enum Added {
    YES,
    /** The item was probably present already. */
    NO,
    /** The filter is full and does not scale. */
    FULL,
    /** The filter is full, and another sub-filter would be too large. */
    TOO_LARGE
  }

  Added add(Database database, long entry, long hash, long address, long bytes) {
    long chain = chain(entry);
    long first = BloomChain.firstHash(address, bytes);
    long second = BloomChain.secondHash(address, bytes, first);
    if (BloomChain.contains(chain, first, second)) {
      return Added.NO;
    }
    if (BloomChain.isLastFull(chain) && !BloomChain.scales(chain)) {
      return Added.FULL;
    }
    database.aboutToChange(hash);
    if (BloomChain.isLastFull(chain)) {
      chain = BloomChain.grow(memory, chain);
      if (chain == 0) {
        return Added.TOO_LARGE;
      }
      Memory.putLong(Entry.inlineAddress(entry), chain);
    }
    BloomChain.add(chain, first, second, walks);
    return Added.YES;
  }

  /** Whether an item was probably added. */
  boolean contains(long entry, long address, long bytes) {
    long first = BloomChain.firstHash(address, bytes);
    return BloomChain.contains(chain(entry), first, BloomChain.secondHash(address, bytes, first));
  }

  /** How many items were added. */
  long items(long entry) {
    return BloomChain.items(chain(entry));
  }

  int filters(long entry) {
    return BloomChain.filters(chain(entry));
  }

  /** The total capacity of all sub-filters. */
  long capacity(long entry) {
    long chain = chain(entry);
    long capacity = 0;
    for (int i = 0; i < BloomChain.filters(chain); i++) {
      capacity += BloomChain.capacity(chain, i);
    }
    return capacity;
  }

  /** The growth factor; 0 for a non-scaling filter. */
  int growth(long entry) {
    long chain = chain(entry);
    return BloomChain.scales(chain) ? BloomChain.growth(chain) : 0;
  }

  /** The size in bytes as RedisBloom would report it. */
  long reportedBytes(long entry) {
    long chain = chain(entry);
    long bytes = REPORTED_CHAIN_BYTES;
    for (int i = 0; i < BloomChain.filters(chain); i++) {
      bytes += REPORTED_FILTER_BYTES + BloomChain.arrayBytes(chain, i);
    }
    return bytes;
  }

  /** The BF.DEBUG line of one sub-filter. Allocates. */
  String description(long entry, int filter) {
    long chain = chain(entry);
    return "bytes:"
        + BloomChain.arrayBytes(chain, filter)
        + " bits:"
        + BloomChain.bits(chain, filter)
        + " hashes:"
        + BloomChain.hashes(chain, filter)
        + " hashwidth:64 capacity:"
        + BloomChain.capacity(chain, filter)
        + " size:"
        + BloomChain.items(chain, filter)
        + " ratio:"
        + sixDigits(BloomChain.error(chain, filter));
  }

  /** A number between 0 and 1 as C's {@code %g} prints it. */
  private static String sixDigits(double value) {
    BigDecimal rounded =
        new BigDecimal(value)
            .round(new MathContext(6, RoundingMode.HALF_EVEN))
            .stripTrailingZeros();
    if (value >= 1e-4) {
      return rounded.toPlainString();
    }
    String digits = rounded.unscaledValue().toString();
    int exponent = rounded.scale() - digits.length() + 1;
    String fraction = digits.length() > 1 ? "." + digits.substring(1) : "";
    return digits.charAt(0) + fraction + (exponent < 10 ? "e-0" : "e-") + exponent;
  }

  // Chunked dump and restore

  /** The size of the header written by {@link #writeHeader}. */
  int headerBytes(long entry) {
    return BloomDump.headerBytes(BloomChain.filters(chain(entry)));
  }

  /** Writes the header from which BF.LOADCHUNK creates an empty filter of the same shape. */
  void writeHeader(long entry, long to) {
    BloomDump.writeHeader(chain(entry), to);
  }

  /**
   * The index of the sub-filter that contains a dump position, or -1 if past the end. Positions
   * count bytes across all bit arrays.
   */
  int filterAt(long entry, long position) {
    long chain = chain(entry);
    long before = 0;
    for (int i = 0; i < BloomChain.filters(chain); i++) {
      before += BloomChain.arrayBytes(chain, i);
      if (position < before) {
        return i;
      }
    }
    return -1;
  }

  /**
   * The number of bytes from a BF.SCANDUMP position to the end of the given sub-filter's bit array.
   */
  long bytesFrom(long entry, int filter, long position) {
    return startOf(entry, filter) + BloomChain.arrayBytes(chain(entry), filter) - position;
  }

  /** The memory address of the byte at a BF.SCANDUMP position. */
  long addressAt(long entry, int filter, long position) {
    return BloomChain.array(chain(entry), filter) + position - startOf(entry, filter);
  }

  /** Overwrites part of a bit array with a BF.LOADCHUNK chunk. */
  void overwrite(
      Database database, long entry, long hash, long position, long address, long bytes) {
    database.aboutToChange(hash);
    int filter = filterAt(entry, position);
    long array = BloomChain.array(chain(entry), filter);
    long offset = position - startOf(entry, filter);
    walks.aboutToWrite(array, offset, offset + bytes);
    Memory.copy(address, array + offset, bytes);
  }

  private static long startOf(long entry, int filter) {
    long chain = chain(entry);
    long start = 0;
    for (int i = 0; i < filter; i++) {
      start += BloomChain.arrayBytes(chain, i);
    }
    return start;
  }

  /**
   * Creates an empty filter from a header, at a key that does not exist.
   *
   * @return the entry, or 0 if the header is invalid
   */
  long createFromHeader(
      Database database, long keyAddress, int keyLength, long hash, long header, long bytes) {
    long chain = BloomDump.readHeader(memory, header, bytes);
    return chain == 0 ? 0 : put(database, keyAddress, keyLength, hash, Database.NO_EXPIRY, chain);
  }

  // Callbacks from the keyspace

  @Override
  public String name() {
    return BloomRdb.NAME;
  }

  @Override
  public String encodingName(long entry) {
    return "raw";
  }

  @Override
  public long externalBytes(long entry) {
    long chain = chain(entry);
    long bytes = memory.accountedBytesOf(chain);
    for (int i = 0; i < BloomChain.filters(chain); i++) {
      bytes += memory.accountedBytesOf(BloomChain.array(chain, i));
    }
    return bytes;
  }

  @Override
  public long freeEffort(long entry) {
    long chain = chain(entry);
    long effort = 1;
    for (int i = 0; i < BloomChain.filters(chain); i++) {
      effort += 1 + BloomChain.arrayBytes(chain, i) / CHUNK_BYTES;
    }
    return effort;
  }

  /** Releases the pages of a large bit array incrementally, starting from its end. */
  @Override
  public boolean freeSome(long entry, int effort) {
    long chain = chain(entry);
    for (int left = effort; left > 0 && BloomChain.filters(chain) > 0; left--) {
      int last = BloomChain.filters(chain) - 1;
      long bytes = BloomChain.arrayBytes(chain, last);
      long array = BloomChain.array(chain, last);
      if (bytes > CHUNK_BYTES) {
        long rest = (bytes - 1) / CHUNK_BYTES * CHUNK_BYTES;
        memory.discard(array, rest, bytes - rest);
        BloomChain.shorten(chain, last, rest);
      } else {
        memory.free(array);
        BloomChain.shorten(chain, last, 0);
      }
    }
    if (BloomChain.filters(chain) > 0) {
      return true;
    }
    memory.free(chain);
    return false;
  }

  @Override
  public boolean compact(long entry, CompactionCursor cursor, BlockMover mover) {
    long filter = cursor.position();
    if (filter >= filters(entry)) {
      mover.compactAt(Entry.inlineAddress(entry));
      return false;
    }
    BloomChain.compactArray(chain(entry), (int) filter, mover);
    cursor.advance(filter + 1);
    return true;
  }

  @Override
  public void duplicate(long from, long to) {
    Memory.putLong(Entry.inlineAddress(to), BloomChain.copy(memory, chain(from)));
  }

  // RDB

  @Override
  public void save(long entry, ValueSink to) {
    rdb.save(chain(entry), to);
  }

  @Override
  public boolean isSavedInSlices(long entry, long bytesMax) {
    return externalBytes(entry) > bytesMax;
  }

  @Override
  public Walk startSaving(long entry, SliceSink to) {
    return rdb.startSaving(chain(entry), walks, to);
  }

  @Override
  public boolean isBeingSaved(long entry) {
    for (int i = 0; i < filters(entry); i++) {
      if (walks.isWalked(BloomChain.array(chain(entry), i))) {
        return true;
      }
    }
    return false;
  }

  @Override
  public boolean readsVersion(int version) {
    return version == BloomRdb.VERSION;
  }

  @Override
  public long load(
      int version,
      ValueSource from,
      Database database,
      long keyAddress,
      int keyLength,
      long hash,
      long expireAtMillis)
      throws IOException {
    return put(database, keyAddress, keyLength, hash, expireAtMillis, rdb.load(from));
  }
}
