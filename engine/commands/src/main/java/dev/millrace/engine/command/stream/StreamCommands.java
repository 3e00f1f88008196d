package dev.millrace.engine.command.stream;

import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.config.EncodingSettings;
import dev.millrace.engine.memory.Scratch;
import dev.millrace.engine.value.stream.StreamType;

/**
 * All commands on streams.
 *
 * <p>Owned by: executor thread.
 */
public final class StreamCommands implements CommandGroup {
  private final StreamType type;
  private final EncodingSettings settings;
  private final Scratch scratch;

  /**
   * Creates the commands.
   *
   * @param settings supplies the maximum size of stream nodes, which determines the default LIMIT
   *     of an approximate trim
   */
  public StreamCommands(StreamType type, EncodingSettings settings, Scratch scratch) {
    this.scratch = scratch;
    this.type = type;
    this.settings = settings;
  }

  @Override
  public void declare(CommandTable table) {
    table.addAll(
        new AppendCommands(type, settings, scratch),
        new DeleteCommands(type),
        new NackCommand(type),
        new ProducerCommands(type),
        new EntryCommands(type),
        new ReadCommands(type),
        new GroupCommands(type),
        new PendingCommands(type),
        new ClaimCommands(type),
        new XinfoCommands(type));
  }
}
