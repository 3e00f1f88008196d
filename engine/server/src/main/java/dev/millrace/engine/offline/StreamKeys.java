package dev.millrace.engine.offline;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.KeyFinder;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.following.StreamDecoder;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.part.ServerParts;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.recovery.PastDataset;
import java.io.IOException;
import java.util.Arrays;

/**
 * Tells which keys the commands of a log are on, for somebody who has the log and no server.
 *
 * <p>Owned by: one thread.
 */
public final class StreamKeys implements AutoCloseable {
  private final PastDataset commands =
      new PastDataset(new Config(), ServerParts.found(), EvictionPolicy.NOEVICTION);
  private final StreamDecoder decoder = new StreamDecoder(commands.commands());
  private boolean found;

  /** Whether a command, whole as the log has it, names this key as one of its keys. */
  public boolean isOn(byte[] command, byte[] key) throws IOException {
    found = false;
    decoder.take(command, 0, command.length, request -> found |= isOn(request, key));
    return found;
  }

  private static boolean isOn(Request request, byte[] key) {
    if (!(request.command() instanceof Command command)) {
      // A later release's, or a module's: the first word after the name is a key as a rule.
      return request.argc() > 1 && isKey(request, 1, key);
    }
    return KeyFinder.find(command.called(request), request, 0).stream()
        .anyMatch(each -> isKey(request, each.argument(), key));
  }

  private static boolean isKey(Request request, int argument, byte[] key) {
    return request.length(argument) == key.length
        && Arrays.equals(Memory.bytes(request.address(argument), key.length), key);
  }

  @Override
  public void close() {
    decoder.close();
    commands.close();
  }
}
