package dev.millrace.engine.timeseries.store;

import static dev.millrace.engine.value.ModuleRdb.readDouble;
import static dev.millrace.engine.value.ModuleRdb.readString;
import static dev.millrace.engine.value.ModuleRdb.readUnsigned;
import static dev.millrace.engine.value.ModuleRdb.writeDouble;
import static dev.millrace.engine.value.ModuleRdb.writeUnsigned;

import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.value.ModuleRdb;
import dev.millrace.engine.value.ValueFormatException;
import dev.millrace.engine.value.ValueSink;
import dev.millrace.engine.value.ValueSource;
import java.io.IOException;

/**
 * Saves a series in the RDB format of Redis 8.8, and loads the formats since RedisTimeSeries 1.6.
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
final class SeriesRdb {
  static final String NAME = "TSDB-TYPE";
  static final int VERSION = 9;
  static final int VERSION_MIN = 4;
  private static final int VERSION_WITH_ALIGNMENT = 6;
  private static final int VERSION_WITHOUT_EMPTY_FLAGS = 7;
  private static final int VERSION_WITH_IGNORE = 8;
  private static final int VERSION_WITH_NAN = 9;
  private static final long ID = ModuleRdb.id(NAME, VERSION);

  private final SlabAllocator memory;
  private final ChunkTree chunks;
  private final ChunkWriter writer;
  private final ChunkRdb chunkRdb;
  private final RuleLinks links;
  private final Accumulator state = new Accumulator();

  SeriesRdb(SlabAllocator memory, ChunkWriter writer, ChunkRdb chunkRdb, RuleLinks links) {
    this.memory = memory;
    this.chunks = new ChunkTree(memory);
    this.writer = writer;
    this.chunkRdb = chunkRdb;
    this.links = links;
  }

  /** Saves a series with the given source and list of rules, each of which may be 0. */
  void save(long entry, long source, long rules, ValueSink to) {
    saveHead(entry, source, rules, to);
    for (long chunk = chunks.seek(Series.of(entry), 0); chunk != 0; chunk = chunks.next()) {
      chunkRdb.save(chunk, to);
    }
    ModuleRdb.end(to);
  }

  /** Saves everything before the first chunk. */
  void saveHead(long entry, long source, long rules, ValueSink to) {
    long series = Series.of(entry);
    ModuleRdb.begin(to, ID);
    ModuleRdb.beginString(to);
    to.string(Entry.keyAddress(entry), Entry.keyLength(entry));
    writeUnsigned(to, Series.retention(series));
    writeUnsigned(to, Series.chunkSize(series));
    writeUnsigned(to, Series.encoding(series).code);
    writeUnsigned(to, Series.lastTime(series));
    writeDouble(to, Series.lastValue(series));
    writeUnsigned(to, Series.count(series));
    writeUnsigned(to, DuplicatePolicy.ALL.indexOf(Series.policy(series)));
    writeUnsigned(to, source == 0 ? 0 : 1);
    if (source != 0) {
      writeName(to, source);
    }
    writeUnsigned(to, Series.ignoreTime(series));
    writeDouble(to, Series.ignoreValue(series));
    writeUnsigned(to, Labels.count(series));
    for (long label = Labels.first(series); label != 0; label = Labels.next(series, label)) {
      writeName(to, label);
      writeName(to, Labels.value(label));
    }
    saveRules(rules, to);
    writeUnsigned(to, chunks.size(series));
  }

  private void saveRules(long first, ValueSink to) {
    int count = 0;
    for (long rule = first; rule != 0; rule = Rule.next(rule)) {
      count++;
    }
    writeUnsigned(to, count);
    for (long rule = first; rule != 0; rule = Rule.next(rule)) {
      writeName(to, Rule.destination(rule));
      writeUnsigned(to, Rule.duration(rule));
      writeUnsigned(to, Rule.alignment(rule));
      writeUnsigned(to, Rule.aggregator(rule).code);
      writeUnsigned(to, Rule.openBucket(rule));
      state.resume(rule).save(to);
    }
  }

  private static void writeName(ValueSink to, long name) {
    ModuleRdb.beginString(to);
    to.string(Name.address(name), Name.length(name));
  }

  /** Fills a zeroed series. After a failure, the series owns all that was allocated. */
  void load(long series, int version, ValueSource from) throws IOException {
    readString(from); // the key, which the entry has
    Series.retention(series, read(from, 0, Long.MAX_VALUE, "retention"));
    Series.chunkSize(series, (int) read(from, 1, Series.CHUNK_SIZE_MAX, "chunk size"));
    boolean isCompressed = (readUnsigned(from) & Encoding.UNCOMPRESSED.code) == 0;
    Memory.putByte(
        series + Series.ENCODING,
        (isCompressed ? Encoding.COMPRESSED : Encoding.UNCOMPRESSED).code);
    // The last time, the last value and the count follow from the chunks.
    readUnsigned(from);
    readDouble(from);
    readUnsigned(from);
    Series.policy(
        series,
        DuplicatePolicy.ALL.get(
            (int) read(from, 0, DuplicatePolicy.ALL.size() - 1L, "duplicate policy")));
    if (readUnsigned(from) != 0) {
      readString(from);
      Memory.putLong(
          series + Series.SOURCE, Name.create(memory, from.address(), (int) from.bytes()));
    }
    if (version >= VERSION_WITH_IGNORE) {
      Series.ignore(series, readUnsigned(from), readDouble(from));
    }
    for (long left = 2 * read(from, 0, Integer.MAX_VALUE, "label count"); left > 0; left--) {
      readString(from);
      Memory.putLong(
          series + Series.LABELS,
          Labels.append(memory, Series.labels(series), from.address(), (int) from.bytes()));
    }
    loadRules(series, version, from);
    loadChunks(series, from);
    ModuleRdb.readEnd(from);
  }

  private void loadRules(long series, int version, ValueSource from) throws IOException {
    long end = series + Series.RULES;
    for (long left = read(from, 0, Integer.MAX_VALUE, "rule count"); left > 0; left--) {
      readString(from);
      long rule = links.allocateAt(end, from.address(), (int) from.bytes());
      end = rule + Rule.NEXT;
      long duration = read(from, 1, Long.MAX_VALUE, "bucket duration");
      long alignment =
          version < VERSION_WITH_ALIGNMENT ? 0 : read(from, 0, Long.MAX_VALUE, "alignment");
      Aggregator aggregator =
          Aggregator.ALL.get((int) read(from, 1, Aggregator.ALL.size(), "aggregator") - 1);
      Rule.define(rule, aggregator, duration, alignment);
      Rule.openBucket(rule, read(from, Rule.NO_BUCKET, Long.MAX_VALUE, "open bucket"));
      // Without NaNs, every open bucket has a sample that counts.
      boolean hasSamples =
          version >= VERSION_WITH_NAN
              ? readUnsigned(from) != 0
              : Rule.openBucket(rule) != Rule.NO_BUCKET;
      state.begin(aggregator).load(hasSamples, from);
      loadEmptyFlag(version, from);
      state.store(rule);
    }
  }

  /** Reads the flag by which early versions mark a rule's state as empty. */
  private void loadEmptyFlag(int version, ValueSource from) throws IOException {
    switch (state.aggregator()) {
      case SUM, COUNT, LAST -> {
        if (version < VERSION_WITHOUT_EMPTY_FLAGS) {
          readUnsigned(from);
        }
      }
      case MIN, MAX, RANGE -> {
        if (version < VERSION_WITH_ALIGNMENT) {
          readString(from);
          require(from.bytes() == 1, "rule state");
          if (Memory.getByte(from.address()) != 0) {
            // The state holds zeros, which would count as the minimum and the maximum.
            state.begin(state.aggregator());
          }
        }
      }
      default -> {}
    }
  }

  private void loadChunks(long series, ValueSource from) throws IOException {
    for (long left = read(from, 1, Long.MAX_VALUE, "chunk count"); left > 0; left--) {
      boolean isFirst = Series.count(series) == 0;
      long chunk = chunkRdb.load(series, isFirst ? -1 : Series.lastTime(series), from);
      if (Chunk.count(chunk) > 0 || (isFirst && left == 1)) {
        chunks.add(series, chunk);
        Series.addCount(series, Chunk.count(chunk));
      } else {
        Series.addBytes(series, -writer.bytesOf(chunk));
        writer.free(chunk);
      }
    }
  }

  private static long read(ValueSource from, long min, long max, String field) throws IOException {
    long value = readUnsigned(from);
    require(value >= min && value <= max, field);
    return value;
  }

  static void require(boolean isValid, String field) throws ValueFormatException {
    if (!isValid) {
      throw new ValueFormatException("a time series with an invalid " + field);
    }
  }
}
