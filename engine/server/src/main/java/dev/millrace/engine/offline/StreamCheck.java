package dev.millrace.engine.offline;

import dev.millrace.aof.read.ReplayTarget;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.following.stream.StreamDecoder;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.plugin.Plugins;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.recovery.CommandTrial;
import dev.millrace.engine.recovery.PastDataset;
import dev.millrace.engine.recovery.stream.UnsupportedCommandException;
import java.io.IOException;
import java.lang.foreign.MemorySegment;

/**
 * Checks that a server could execute every command of an AOF, without building the dataset. Throws
 * at the first unsupported command.
 *
 * <p>Owned by: one thread.
 */
public final class StreamCheck implements ReplayTarget, AutoCloseable {

  private final PastDataset commands =
      new PastDataset(new Config(), Plugins.load(), EvictionPolicy.NOEVICTION);
  private final CommandTrial trial =
      new CommandTrial(Environment.SYSTEM, new Config(), Plugins.load());
  private final StreamDecoder decoder = new StreamDecoder(commands.commands());
  private long commandOffset;

  @Override
  public void replay(long offset, MemorySegment stream) throws IOException {
    commandOffset = offset;
    long _ = decoder.decodeInPlace(stream, this::check);
  }

  private void check(Request request) throws UnsupportedCommandException {
    String unsupported = trial.unsupported(request);
    if (unsupported != null) {
      throw new UnsupportedCommandException(
          "at offset " + commandOffset + " the AOF contains " + unsupported);
    }
    commandOffset += request.wireLength();
  }

  @Override
  public void close() {
    decoder.close();
    trial.close();
    commands.close();
  }
}
