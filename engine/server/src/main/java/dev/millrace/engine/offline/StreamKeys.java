package dev.millrace.engine.offline;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.KeyFinder;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.following.stream.StreamDecoder;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.pipeline.AbsentFeatures;
import dev.millrace.engine.plugin.Plugins;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.recovery.PastDataset;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Locale;
import java.util.function.IntConsumer;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;

/**
 * Decodes the commands of an AOF and finds their keys, without a server.
 *
 * <p>Owned by: one thread.
 */
public final class StreamKeys implements AutoCloseable {
  private static final int NAME_BYTES_MAX = 64;

  private final PastDataset commands =
      new PastDataset(new Config(), Plugins.load(), EvictionPolicy.NOEVICTION);
  private final StreamDecoder decoder = new StreamDecoder(commands.commands());

  /** Receives the commands of a stream. */
  @FunctionalInterface
  public interface Visitor {
    /** Receives one command, which ends at replication offset {@code end}. */
    void visit(long end, Request request);
  }

  /**
   * Visits each complete command in {@code bytes}. Offset {@code start} must be a command boundary.
   */
  public void decode(long start, MemorySegment bytes, Visitor visitor) throws IOException {
    long[] end = {start};
    long _ =
        decoder.decodeInPlace(
            bytes,
            request -> {
              end[0] += request.wireLength();
              visitor.visit(end[0], request);
            });
  }

  /** The command table that is used to decode the AOF. */
  public CommandTable commands() {
    return commands.commands();
  }

  /** Calls the visitor with the argument index of each key in the request. */
  public void forEachKey(Request request, IntConsumer visitor) {
    if (request.command() instanceof Command command) {
      KeyFinder.find(command.resolveSubcommand(request), request, 0)
          .forEach(key -> visitor.accept(key.argument()));
    } else if (request.argc() > AbsentFeatures.keyArgument(request)) {
      // An unknown command, from a newer release or a module. Its key is usually first.
      visitor.accept(AbsentFeatures.keyArgument(request));
    }
  }

  /** Like {@link #forEachKey}, but takes any argument of an unknown command for a key. */
  public static void forEachPossibleKey(Request request, ObjIntConsumer<Request> visitor) {
    if (!(request.command() instanceof Command command)) {
      IntStream.range(1, request.argc()).forEach(argument -> visitor.accept(request, argument));
    } else if (KeyFinder.hasOneKey(command) && command.firstKey() < request.argc()) {
      visitor.accept(request, command.firstKey());
    } else {
      KeyFinder.forEach(command.resolveSubcommand(request), request, visitor);
    }
  }

  /** A command's name in lower case, without its subcommand. */
  public static String nameOf(Request request) {
    return request.command() instanceof Command command
        ? command.name()
        : request.text(0, NAME_BYTES_MAX).toLowerCase(Locale.ROOT);
  }

  /** Whether the command of this name changes every key of a database, without naming one. */
  public static boolean changesWholeDatabases(String name) {
    return name.equals("flushall") || name.equals("flushdb") || name.equals("swapdb");
  }

  @Override
  public void close() {
    decoder.close();
    commands.close();
  }
}
