package dev.millrace.engine.plugin;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.keyspace.SourceFacts;
import dev.millrace.engine.protocol.CommandLookup;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.protocol.RequestBuffer;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Lets a plugin run commands itself, between the commands of clients. These commands have all the
 * usual side effects: they are propagated, and clients that watch the affected keys are notified.
 *
 * <p>Runs on: executor thread.
 */
public interface OwnCommands {
  /** Runs a command on the given database. */
  void run(int database, List<byte[]> command);

  /**
   * Runs a command that deletes keys after they have migrated to another shard. The replication
   * stream labels the deletion as a slot migration, to distinguish it from a client's write.
   */
  void removeMigrated(List<byte[]> command);

  /**
   * Runs a keyless read-only command and returns its RESP3 reply. Works even while the dataset is
   * loading. The command does not appear in statistics, MONITOR or the slow log.
   */
  byte[] query(List<byte[]> command);

  /**
   * Runs the commands that another master has sent during a slot migration. They run in order on
   * database 0, until one fails. No key counts as expired while they run, because the sending
   * master decides that.
   *
   * @param commands the commands, with their names already resolved by {@link #lookup}
   * @return the failed command and its error; null if all succeeded
   */
  @Nullable String runMigrated(RequestBuffer commands, SourceFacts facts);

  /**
   * Returns the error with which the server would currently reject the named command; null if the
   * command is allowed or unknown.
   */
  @Nullable String refusal(String command);

  /**
   * Exempts the requests that match the predicate from cluster redirection. This node serves them
   * itself, whatever their hash slot.
   */
  void serveLocally(BiPredicate<Request, Command> requests);

  /** The full names of all commands that may change the dataset. */
  Set<String> writeCommands();

  /** The lookup that resolves command names. May be used from any thread. */
  CommandLookup lookup();
}
