package dev.millrace.engine.bloom;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.BlockWalks;
import dev.millrace.engine.struct.Walk;
import dev.millrace.engine.value.ModuleRdb;
import dev.millrace.engine.value.SliceSink;
import dev.millrace.engine.value.ValueFormatException;
import dev.millrace.engine.value.ValueSink;
import dev.millrace.engine.value.ValueSource;
import dev.millrace.engine.value.WalkSequence;
import java.io.IOException;
import java.util.function.IntConsumer;

/**
 * Serializes Bloom filters in the RDB format of RedisBloom 2.
 *
 * <p>Owned by: executor thread.
 */
final class BloomRdb {
  static final String NAME = "MBbloom--";
  static final int VERSION = 4;

  private static final long ID = ModuleRdb.id(NAME, VERSION);

  private final SlabAllocator memory;

  /** The address of the {@link BloomChain} being loaded. It can change as sub-filters are added. */
  private long loading;

  BloomRdb(SlabAllocator memory) {
    this.memory = memory;
  }

  void save(long chain, ValueSink to) {
    save(chain, to, i -> saveArray(chain, i, to));
  }

  /** Like {@link #save}, but writes large bit arrays incrementally, page by page. */
  Walk startSaving(long chain, BlockWalks walks, SliceSink to) {
    WalkSequence arrays = new WalkSequence();
    save(
        chain,
        to,
        i -> {
          long bytes = BloomChain.arrayBytes(chain, i);
          if (BlockWalks.canWalk(bytes)) {
            arrays.add(to.stringInSlices(walks, BloomChain.array(chain, i), bytes));
          } else {
            saveArray(chain, i, to);
          }
        });
    return arrays;
  }

  private static void saveArray(long chain, int filter, ValueSink to) {
    to.string(BloomChain.array(chain, filter), BloomChain.arrayBytes(chain, filter));
  }

  private static void save(long chain, ValueSink to, IntConsumer saveArray) {
    ModuleRdb.begin(to, ID);
    ModuleRdb.writeUnsigned(to, BloomChain.items(chain));
    int filters = BloomChain.filters(chain);
    ModuleRdb.writeUnsigned(to, filters);
    ModuleRdb.writeUnsigned(to, BloomChain.options(chain));
    ModuleRdb.writeUnsigned(to, BloomChain.growth(chain));
    for (int i = 0; i < filters; i++) {
      ModuleRdb.writeUnsigned(to, BloomChain.capacity(chain, i));
      ModuleRdb.writeDouble(to, BloomChain.error(chain, i));
      ModuleRdb.writeUnsigned(to, BloomChain.hashes(chain, i));
      ModuleRdb.writeDouble(to, BloomChain.bitsPerItem(chain, i));
      ModuleRdb.writeUnsigned(to, BloomChain.bits(chain, i));
      ModuleRdb.writeUnsigned(
          to, 0); // log2 of the bit count; 0 means not rounded to a power of two
      ModuleRdb.beginString(to);
      saveArray.accept(i);
      ModuleRdb.writeUnsigned(to, BloomChain.items(chain, i));
    }
    ModuleRdb.end(to);
  }

  /** Reads a filter into a newly allocated chain. */
  long load(ValueSource from) throws IOException {
    long items = ModuleRdb.readUnsigned(from);
    long filters = ModuleRdb.readUnsigned(from);
    long options = ModuleRdb.readUnsigned(from);
    long growth = ModuleRdb.readUnsigned(from);
    if (filters < 1
        || filters > BloomChain.FILTERS_MAX
        || items < 0
        || !BloomDump.isSupported(options, growth)) {
      throw new ValueFormatException("unsupported kind of Bloom filter");
    }
    loading = BloomChain.create(memory, (int) options, (int) growth);
    try {
      long sum = 0;
      for (int i = 0; i < filters; i++) {
        filter(from, i);
        sum += BloomChain.items(loading, i);
      }
      if (sum != items) {
        throw new ValueFormatException("a Bloom filter with inconsistent item counts");
      }
      ModuleRdb.readEnd(from);
    } catch (IOException | RuntimeException e) {
      BloomChain.free(memory, loading);
      throw e;
    }
    BloomChain.putItems(loading, items);
    return loading;
  }

  private void filter(ValueSource from, int index) throws IOException {
    long capacity = ModuleRdb.readUnsigned(from);
    double error = ModuleRdb.readDouble(from);
    long hashes = ModuleRdb.readUnsigned(from);
    double bitsPerItem = ModuleRdb.readDouble(from);
    long bits = ModuleRdb.readUnsigned(from);
    long powerOfTwo = ModuleRdb.readUnsigned(from);
    ModuleRdb.readString(from);
    long bytes = from.bytes();
    if (powerOfTwo != 0 || !BloomChain.isValid(capacity, error, bitsPerItem, hashes, bits, bytes)) {
      throw new ValueFormatException("a Bloom filter with unsupported dimensions");
    }
    loading = BloomChain.extend(memory, loading, capacity, error, bitsPerItem, (int) hashes, bits);
    Memory.copy(from.address(), BloomChain.array(loading, index), bytes);
    long items = ModuleRdb.readUnsigned(from);
    if (items < 0) {
      throw new ValueFormatException("a Bloom filter with a negative item count");
    }
    BloomChain.putItems(loading, index, items);
  }
}
