package dev.millrace.engine.command.generic;

import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.snapshot.DumpPayload;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * The generic key commands, which work on any value type.
 *
 * <p>Owned by: executor thread.
 */
public final class GenericCommands implements CommandGroup {
  private final DumpPayload payload;
  private final BooleanSupplier compresses;
  private final LongSupplier valueBytesMax;
  private final BooleanSupplier flushesLazily;
  private final BooleanSupplier limitsMemory;
  private final Runnable flushingAll;

  /**
   * Creates the commands. Settings are read on each use.
   *
   * @param payload encodes DUMP and decodes RESTORE; the caller closes it
   * @param compresses the setting {@code rdbcompression}
   * @param valueBytesMax the setting {@code proto-max-bulk-len}
   * @param flushesLazily the setting {@code lazyfree-lazy-user-flush}
   * @param limitsMemory whether {@code maxmemory} is set
   * @param flushingAll called before FLUSHALL deletes the keys
   */
  public GenericCommands(
      DumpPayload payload,
      BooleanSupplier compresses,
      LongSupplier valueBytesMax,
      BooleanSupplier flushesLazily,
      BooleanSupplier limitsMemory,
      Runnable flushingAll) {
    this.payload = payload;
    this.compresses = compresses;
    this.valueBytesMax = valueBytesMax;
    this.flushesLazily = flushesLazily;
    this.limitsMemory = limitsMemory;
    this.flushingAll = flushingAll;
  }

  @Override
  public void declare(CommandTable table) {
    table.addAll(
        new KeyCommands(),
        new RenameCommands(payload, compresses),
        new IterationCommands(),
        new FlushCommands(flushesLazily, flushingAll),
        new ExpireCommands(),
        new TimeToLiveCommands());
    table.addWithin(
        new RestoreLimit(payload, valueBytesMax), new DumpCommands(payload, compresses));
    table.addAll(new ObjectCommands(limitsMemory));
  }
}
