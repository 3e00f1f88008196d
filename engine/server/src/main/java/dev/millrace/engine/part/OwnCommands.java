package dev.millrace.engine.part;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.keyspace.JsonDialect;
import dev.millrace.engine.protocol.CommandLookup;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.protocol.RequestBuffer;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Runs commands on behalf of the server, between client commands. They have all the usual side
 * effects: they are propagated, and clients watching their keys are notified.
 *
 * <p>Runs on: executor thread.
 */
public interface OwnCommands {
  /** Runs a command on the given database. */
  void run(int database, List<byte[]> command);

  /** Runs a command that deletes keys now owned by another shard, labelled as slot migration. */
  void removeMigrated(List<byte[]> command);

  /**
   * Runs a read-only command that has no keys, also during loading, and returns its reply in RESP3.
   * Statistics, MONITOR and the slow log do not see it.
   */
  byte[] answer(List<byte[]> command);

  /**
   * Runs another master's commands in order on database 0, labelled as slot migration. Only that
   * master decides whether a key has expired. Stops at the first failure.
   *
   * @param commands resolved by {@link #lookup}
   * @return the failed command and its error; null if all succeeded
   */
  @Nullable String runOfMaster(RequestBuffer commands, JsonDialect dialect);

  /** The error that any client would get for the named command now; null if none, or unknown. */
  @Nullable String refusal(String command);

  /** Makes a cluster node answer these requests itself, whatever the slot of their key. */
  void answerLocally(BiPredicate<Request, Command> requests);

  /** The full names of all commands that may change the dataset. */
  Set<String> writeCommands();

  /** Resolves command names. Any thread. */
  CommandLookup lookup();
}
