package dev.millrace.engine.plugin;

import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.protocol.ReplyBuffer;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.value.ValueTypes;
import java.util.List;
import java.util.function.Consumer;

/**
 * A plugin's private dataset, on which the server's commands can run. Changes to it are not
 * propagated and send no notifications.
 *
 * <p>Owned by: the thread that creates it.
 */
public interface OwnDataset extends AutoCloseable {
  /** The commands that work on values. */
  CommandTable commands();

  Keyspace keyspace();

  ValueTypes types();

  /**
   * Runs a command, which must have a valid number of arguments.
   *
   * @param protocol the RESP version, 2 or 3
   * @return the reply, possibly an error; the caller must release it
   */
  ReplyBuffer execute(int protocol, List<byte[]> command);

  /** Builds a reply with the given callback. */
  ReplyBuffer write(int protocol, Consumer<ReplyWriter> reply);

  @Override
  void close();
}
