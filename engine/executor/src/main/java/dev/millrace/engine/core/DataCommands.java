package dev.millrace.engine.core;

import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.bitmap.BitmapCommands;
import dev.millrace.engine.command.generic.GenericCommands;
import dev.millrace.engine.command.generic.SlotDeletion;
import dev.millrace.engine.command.geo.GeoCommands;
import dev.millrace.engine.command.hash.HashCommands;
import dev.millrace.engine.command.hyperloglog.HyperLogLogCommands;
import dev.millrace.engine.command.list.ListCommands;
import dev.millrace.engine.command.script.FunctionCommands;
import dev.millrace.engine.command.script.ScriptCommands;
import dev.millrace.engine.command.set.SetCommands;
import dev.millrace.engine.command.sort.SortCommands;
import dev.millrace.engine.command.sortedset.SortedSetCommands;
import dev.millrace.engine.command.stream.StreamCommands;
import dev.millrace.engine.command.string.StringCommands;
import dev.millrace.engine.command.transaction.TransactionCommands;
import dev.millrace.engine.config.Config;

/**
 * The commands that need only a dataset, and no other server state. They can run on the live
 * dataset, or on a separate one that is rebuilt by replaying the AOF.
 */
public final class DataCommands {
  private DataCommands() {}

  /**
   * The commands for keys and for all value types.
   *
   * @param beforeFlushAll called before FLUSHALL deletes everything
   */
  public static CommandGroup values(Config config, Dataset dataset, Runnable beforeFlushAll) {
    return table ->
        table.addAll(
            new StringCommands(config.network.protoMaxBulkLen::value, dataset.scratch),
            new BitmapCommands(config.network.protoMaxBulkLen::value, dataset.scratch),
            new HyperLogLogCommands(
                config.encodings.hllSparseMaxBytes::value, dataset.scratch, dataset.keyspace),
            new StreamCommands(dataset.types.streams(), config.encodings, dataset.scratch),
            new HashCommands(dataset.types.hashes()),
            new SetCommands(dataset.types.sets()),
            new SortedSetCommands(dataset.types, dataset.keyspace.random()),
            new GeoCommands(dataset.types),
            new GenericCommands(
                dataset.payload,
                config.persistence.rdbcompression::value,
                config.network.protoMaxBulkLen::value,
                config.memory.lazyfreeLazyUserFlush::value,
                () -> config.memory.maxmemory.value() != 0,
                beforeFlushAll),
            new SlotDeletion(),
            new ListCommands(dataset.types.lists()),
            new SortCommands(dataset.types, dataset.memory));
  }

  /** Scripts, functions and transactions: the commands that run other commands. */
  public static CommandGroup scriptsAndTransactions(Config config, Dataset dataset, Scripting lua) {
    return table ->
        table.addAll(
            new ScriptCommands(lua.engine(), lua.scripts()),
            new FunctionCommands(
                lua.engine(), lua.libraries(), config.persistence.rdbcompression::value),
            new TransactionCommands(
                call -> dataset.dispatching.current().transactions().exec(call)));
  }
}
