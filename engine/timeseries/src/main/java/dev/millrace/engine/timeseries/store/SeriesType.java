package dev.millrace.engine.timeseries.store;

import dev.millrace.engine.keyspace.CompactionCursor;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.EntryVisitor;
import dev.millrace.engine.struct.Tree;
import dev.millrace.engine.struct.Walk;
import dev.millrace.engine.value.ModuleRdb;
import dev.millrace.engine.value.ModuleType;
import dev.millrace.engine.value.SliceSink;
import dev.millrace.engine.value.ValueSink;
import dev.millrace.engine.value.ValueSource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The time series value type. The entry holds the address of a {@link Series}.
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
public final class SeriesType implements ModuleType {
  /** The fields of a series that point to a block of their own, or are 0. */
  private static final int[] BLOCKS = {Series.SOURCE, Series.LABELS, Series.KEY};

  public final SampleStore samples;
  public final LabelIndex index;
  public final RuleLinks links;
  public final ChunkTree chunks;

  private final int entryType;
  private final SlabAllocator memory;
  private final ChunkWriter writer;
  private final ChunkWalks walks;
  private final SeriesRdb rdb;
  private final EntryVisitor freeChunk;
  private final List<Runnable> closers = new ArrayList<>();

  public SeriesType(int entryType, SlabAllocator memory, Keyspace keyspace) {
    this.entryType = entryType;
    this.memory = memory;
    writer = new ChunkWriter(memory);
    freeChunk = writer::free;
    ChunkRdb chunkRdb = new ChunkRdb(writer);
    walks = new ChunkWalks(memory, writer, chunkRdb);
    chunks = new ChunkTree(memory);
    samples = new SampleStore(memory, writer, walks);
    index = new LabelIndex(entryType, memory);
    links = new RuleLinks(entryType, memory, keyspace);
    rdb = new SeriesRdb(memory, writer, chunkRdb, links);
    onClose(writer::close);
    onClose(chunkRdb::close);
  }

  /** Frees a buffer of the commands together with the keyspace. */
  public void onClose(Runnable closer) {
    closers.add(closer);
  }

  /** Creates a reusable scan, which is closed with the keyspace. */
  public SampleScan newScan() {
    SampleScan scan = new SampleScan(memory);
    onClose(scan::close);
    return scan;
  }

  /** Creates a tree for the intermediate results of a command, which must leave it empty. */
  public Tree newTree(Tree.Order order) {
    return new Tree(memory, order);
  }

  public boolean isSeries(long entry) {
    return Entry.type(entry) == entryType;
  }

  /** Creates an empty series at a key that does not exist, and returns its entry. */
  public long create(
      Database database, long key, int keyLength, long hash, Encoding encoding, int chunkSize) {
    long series = memory.allocateZeroed(Series.BYTES);
    Memory.putByte(series + Series.ENCODING, encoding.code);
    Series.chunkSize(series, chunkSize);
    chunks.add(series, writer.create(series, chunkSize, 0));
    return put(database, key, keyLength, hash, Database.NO_EXPIRY, series);
  }

  private long put(
      Database database, long key, int keyLength, long hash, long expireAt, long series) {
    long entry = database.put(key, keyLength, hash, entryType, 0, true, Long.BYTES, expireAt);
    Memory.putLong(Entry.inlineAddress(entry), series);
    index.add(database, entry);
    return entry;
  }

  /**
   * Removes all labels. New ones follow by {@link #appendLabelText}, and then {@link
   * LabelIndex#add}.
   */
  public void clearLabels(long series) {
    index.remove(series);
    Name.replace(memory, series + Series.LABELS, 0);
  }

  /** Appends a label's name or value to a series that is not indexed. */
  public void appendLabelText(long series, long address, int length) {
    Memory.putLong(
        series + Series.LABELS, Labels.append(memory, Series.labels(series), address, length));
  }

  @Override
  public String name() {
    return SeriesRdb.NAME;
  }

  @Override
  public String encodingName(long entry) {
    return "raw";
  }

  @Override
  public void attached(Database database, long entry) {
    index.add(database, entry);
    links.report(database, entry);
  }

  @Override
  public void detached(long entry) {
    index.remove(Series.of(entry));
  }

  @Override
  public void renaming(Database database, long entry, long keyAddress, int keyLength) {
    links.rename(database, entry, keyAddress, keyLength);
  }

  @Override
  public void onLink(LinkListener listener) {
    links.onLink(listener);
  }

  @Override
  public List<byte[]> linkedKeys(Database database, long entry) {
    return links.partners(database, entry);
  }

  @Override
  public boolean writesOtherKeys(long entry) {
    return Series.firstRule(Series.of(entry)) != 0;
  }

  @Override
  public long externalBytes(long entry) {
    long series = Series.of(entry);
    long bytes = Series.BYTES + chunks.bytes(series);
    for (int field : BLOCKS) {
      long block = Memory.getLong(series + field);
      bytes += block == 0 ? 0 : memory.accountedBytesOf(block);
    }
    for (long rule = Series.firstRule(series); rule != 0; rule = Rule.next(rule)) {
      bytes += Rule.BYTES + memory.accountedBytesOf(Rule.destination(rule));
    }
    return bytes;
  }

  @Override
  public long freeEffort(long entry) {
    return 2 * chunks.size(Series.of(entry));
  }

  @Override
  public boolean freeSome(long entry, int effort) {
    return free(Series.of(entry), effort);
  }

  private boolean free(long series, long effort) {
    if (chunks.freeSome(series, effort, freeChunk)) {
      return true;
    }
    while (Series.firstRule(series) != 0) {
      links.removeAt(series + Series.RULES);
    }
    for (int field : BLOCKS) {
      Name.replace(memory, series + field, 0);
    }
    memory.free(series);
    return false;
  }

  @Override
  public boolean compact(long entry, CompactionCursor cursor, BlockMover mover) {
    long series = Series.of(entry);
    if (isBeingSaved(entry)) {
      return false;
    }
    if (cursor.part() == 0) {
      cursor.advance(chunks.compact(series, cursor.position(), mover));
      return true;
    }
    for (int field : BLOCKS) {
      if (Memory.getLong(series + field) != 0) {
        mover.compactAt(series + field);
      }
    }
    for (long field = series + Series.RULES;
        Memory.getLong(field) != 0;
        field = Memory.getLong(field) + Rule.NEXT) {
      mover.compactAt(field);
      mover.compactAt(Memory.getLong(field) + Rule.DESTINATION);
    }
    mover.compactAt(Entry.inlineAddress(entry));
    if (Series.of(entry) != series) {
      index.replace(Series.of(entry), series, Series.of(entry));
    }
    return false;
  }

  /** A copy has no rules and no source. */
  @Override
  public void duplicate(long from, long to) {
    long series = Series.of(from);
    long copy = memory.allocateZeroed(Series.BYTES);
    Memory.copy(series, copy, Series.SOURCE);
    Memory.putLong(copy + Series.RULES, 0);
    Memory.putInt(copy + Series.WALK, 0);
    long labels = Series.labels(series);
    if (labels != 0) {
      Memory.putLong(copy + Series.LABELS, memory.allocate(Labels.bytes(labels)));
      Memory.copy(labels, Series.labels(copy), Labels.bytes(labels));
    }
    ChunkTree copied = new ChunkTree(memory);
    for (long chunk = chunks.seek(series, 0); chunk != 0; chunk = chunks.next()) {
      copied.add(copy, writer.copy(copy, chunk));
    }
    Memory.putLong(Entry.inlineAddress(to), copy);
  }

  @Override
  public void save(long entry, ValueSink to) {
    long series = Series.of(entry);
    rdb.save(entry, Series.source(series), Series.firstRule(series), to);
  }

  @Override
  public void saveUnlinked(long entry, ValueSink to) {
    rdb.save(entry, 0, 0, to);
  }

  @Override
  public boolean isSavedInSlices(long entry, long bytesMax) {
    long series = Series.of(entry);
    // Chunks are padded, so a series may take more in an RDB than in memory.
    return Math.max(chunks.bytes(series), (chunks.size(series) - 1) * Series.chunkSize(series))
        > bytesMax;
  }

  @Override
  public Walk startSaving(long entry, SliceSink to) {
    long series = Series.of(entry);
    rdb.saveHead(entry, Series.source(series), Series.firstRule(series), to);
    Walk walk = walks.start(series, to);
    ModuleRdb.end(to);
    return walk;
  }

  @Override
  public boolean isBeingSaved(long entry) {
    return ChunkWalks.isWalked(Series.of(entry));
  }

  @Override
  public boolean readsVersion(int version) {
    return version >= SeriesRdb.VERSION_MIN && version <= SeriesRdb.VERSION;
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
    long series = memory.allocateZeroed(Series.BYTES);
    try {
      rdb.load(series, version, from);
    } catch (IOException | RuntimeException e) {
      free(series, Long.MAX_VALUE);
      throw e;
    }
    long entry = put(database, keyAddress, keyLength, hash, expireAtMillis, series);
    links.report(database, entry);
    return entry;
  }

  @Override
  public void close() {
    closers.forEach(Runnable::run);
  }
}
