package dev.millrace.engine.bloom;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.value.ModuleRdb;
import dev.millrace.engine.value.ValueFormatException;
import dev.millrace.engine.value.ValueSink;
import dev.millrace.engine.value.ValueSource;
import java.io.IOException;

/**
 * Scalable Bloom filters ({@link BloomChain}), in the RDB format of RedisBloom 2.
 *
 * <p>Owned by: executor thread.
 */
final class BloomType extends FilterType {
  BloomType(int entryType, SlabAllocator memory, Keyspace keyspace) {
    super("MBbloom--", BloomChain.LAYOUT, entryType, memory, keyspace);
  }

  /**
   * Creates an empty filter at the command's key. Returns the entry, or 0 if the filter does not
   * fit.
   */
  long create(Call call, long capacity, double error, int growth, boolean scales) {
    int options =
        BloomChain.OPTION_NO_ROUNDING
            | BloomChain.OPTION_64_BIT
            | (scales ? 0 : BloomChain.OPTION_NO_SCALING);
    double first = BloomChain.firstError(error, options);
    long bytes = BloomChain.bitsFor(capacity, first) / 8;
    if (bytes == 0 || !hasRoomFor(call, bytes)) {
      return 0;
    }
    try (Draft filter = draft()) {
      filter.append(bytes);
      BloomChain.putOptions(filter.head(), options, growth);
      BloomChain.describeLast(filter.head(), capacity, first, BloomChain.bitsPerItem(first));
      return filter.store(call);
    }
  }

  /** Adds one of the command's arguments. */
  Added add(Call call, long entry, int item) {
    long chain = head(entry);
    long first = BloomChain.firstHash(call.address(item), call.length(item));
    long second = BloomChain.secondHash(call.address(item), call.length(item), first);
    if (BloomChain.contains(chain, first, second)) {
      return Added.NO;
    }
    if (BloomChain.isLastFull(chain)) {
      if (!BloomChain.scales(chain)) {
        return Added.FULL;
      }
      long capacity = BloomChain.nextCapacity(chain);
      double error = BloomChain.nextError(chain);
      long bytes = BloomChain.bitsFor(capacity, error) / 8;
      if (bytes == 0
          || BloomChain.filters(chain) >= BloomChain.FILTERS_MAX
          || !hasRoomFor(call, bytes)) {
        return Added.NO_ROOM;
      }
      chain = append(entry, bytes);
      BloomChain.describeLast(chain, capacity, error, BloomChain.bitsPerItem(error));
    }
    BloomChain.add(chain, first, second, walks);
    return Added.YES;
  }

  @Override
  boolean contains(long chain, long item, int bytes) {
    long first = BloomChain.firstHash(item, bytes);
    return BloomChain.contains(chain, first, BloomChain.secondHash(item, bytes, first));
  }

  @Override
  int headerBytes(long chain) {
    return BloomDump.headerBytes(BloomChain.filters(chain));
  }

  @Override
  void writeHeader(long chain, long to) {
    BloomDump.writeHeader(chain, to);
  }

  @Override
  long describedBytes(long header, int length) {
    return BloomDump.describedBytes(header, length);
  }

  @Override
  void readHeader(long header, Draft into) {
    BloomDump.readHeader(header, into);
  }

  @Override
  void write(long chain, ValueSink to, ArraySink arrays) {
    ModuleRdb.writeUnsigned(to, BloomChain.items(chain));
    ModuleRdb.writeUnsigned(to, BloomChain.filters(chain));
    ModuleRdb.writeUnsigned(to, BloomChain.options(chain));
    ModuleRdb.writeUnsigned(to, BloomChain.growth(chain));
    for (int i = 0; i < BloomChain.filters(chain); i++) {
      ModuleRdb.writeUnsigned(to, BloomChain.capacity(chain, i));
      ModuleRdb.writeDouble(to, BloomChain.error(chain, i));
      ModuleRdb.writeUnsigned(to, BloomChain.hashes(chain, i));
      ModuleRdb.writeDouble(to, BloomChain.bitsPerItem(chain, i));
      ModuleRdb.writeUnsigned(to, BloomChain.bits(chain, i));
      ModuleRdb.writeUnsigned(to, 0); // The bit count is not rounded to a power of two.
      arrays.string(layout.array(chain, i), layout.bytes(chain, i));
      ModuleRdb.writeUnsigned(to, BloomChain.items(chain, i));
    }
    ModuleRdb.end(to);
  }

  @Override
  void read(int version, ValueSource from, Draft into) throws IOException {
    long items = ModuleRdb.readUnsigned(from);
    long filters = ModuleRdb.readUnsigned(from);
    long options = ModuleRdb.readUnsigned(from);
    long growth = ModuleRdb.readUnsigned(from);
    if (filters < 1
        || filters > BloomChain.FILTERS_MAX
        || !BloomDump.isSupported(options, growth)) {
      throw new ValueFormatException("unsupported kind of Bloom filter");
    }
    BloomChain.putOptions(into.head(), (int) options, (int) growth);
    for (int i = 0; i < filters; i++) {
      readFilter(from, into);
    }
    require(items >= 0 && items == BloomChain.items(into.head()), "item count");
    ModuleRdb.readEnd(from);
  }

  private void readFilter(ValueSource from, Draft into) throws IOException {
    long capacity = ModuleRdb.readUnsigned(from);
    double error = ModuleRdb.readDouble(from);
    long hashes = ModuleRdb.readUnsigned(from);
    double bitsPerItem = ModuleRdb.readDouble(from);
    long bits = ModuleRdb.readUnsigned(from);
    long powerOfTwo = ModuleRdb.readUnsigned(from);
    require(
        powerOfTwo == 0 && BloomChain.isValid(capacity, error, bitsPerItem, hashes, bits, bits / 8),
        "dimensions");
    into.append(from, bits / 8);
    BloomChain.describeLast(into.head(), capacity, error, bitsPerItem);
    long items = ModuleRdb.readUnsigned(from);
    require(items >= 0, "item count");
    BloomChain.countItems(into.head(), items);
  }
}
