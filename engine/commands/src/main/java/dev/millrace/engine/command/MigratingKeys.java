package dev.millrace.engine.command;

import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.protocol.Request;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Locks the keys that a MIGRATE is sending. Commands that might access these keys wait until the
 * MIGRATE ends. This makes MIGRATE atomic without blocking the executor. One MIGRATE runs at a
 * time.
 *
 * <p>Keys are compared by hash only, ignoring the database, because a false match merely delays a
 * command.
 *
 * <p>Owned by: executor thread.
 */
public final class MigratingKeys {
  private final Request other = new Request();
  private @Nullable Keyspace keyspace;
  private long[] hashes = {};
  private boolean blockedClientSkipped;

  /** Whether a MIGRATE is running; called before every command. */
  public boolean any() {
    return keyspace != null;
  }

  /** Locks the keys with these hashes. Takes ownership of the array. */
  public void lock(Keyspace lockedKeyspace, long[] keyHashes) {
    Arrays.sort(keyHashes);
    keyspace = lockedKeyspace;
    hashes = keyHashes;
  }

  /** Unlocks all keys, and resumes the clients that waited for them. */
  public void unlock(Clients clients, KeyWaiters waiters) {
    keyspace = null;
    hashes = new long[0];
    clients.pauses().retryWaiting();
    if (blockedClientSkipped) {
      blockedClientSkipped = false;
      waiters.replacedAll();
    }
  }

  /** Whether a request must wait. For EXEC, checks every queued command. */
  public boolean delays(Client client, Request request, Command command) {
    if (!command.has(Trait.RUNS_QUEUE)) {
      return delays(request, command);
    }
    Transaction transaction = client.transaction();
    for (int i = 0; i < transaction.size(); i++) {
      transaction.select(i, other);
      if (other.command() instanceof Command queued && delays(other, queued)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Whether a blocked client must keep waiting because its command names a key that MIGRATE has
   * locked. An example is the destination key of a BLMOVE.
   */
  public boolean delaysBlocked(Client client, KeyWait wait) {
    if (!any()) {
      return false;
    }
    client.selectBlocked(other);
    boolean delayed = namesLockedKey(other, wait.command());
    blockedClientSkipped |= delayed;
    return delayed;
  }

  private boolean delays(Request request, Command declared) {
    Command command = declared.resolveSubcommand(request);
    if (!command.accepts(request.argc())) {
      return false;
    }
    Command effective = command.resolveFlags(request);
    // A command that can write to keys without naming them must always wait. Examples are FLUSHALL,
    // and a script that is not read-only.
    boolean mayWriteAnyKey =
        command.has(CommandFlag.NO_MANDATORY_KEYS)
            ? effective.isWrite() || !effective.has(CommandFlag.READONLY)
            : effective.isWrite() && command.keySpecs().isEmpty();
    return mayWriteAnyKey || command.name().equals("migrate") || namesLockedKey(request, command);
  }

  private boolean namesLockedKey(Request request, Command command) {
    if (command.keySpecs().size() == 1
        && command.firstKey() > 0
        && command.firstKey() == command.lastKey()) {
      return isLocked(request, command.firstKey());
    }
    List<KeyFinder.Key> keys;
    try {
      keys = KeyFinder.find(command, request, 0);
    } catch (CommandError malformed) {
      // The arguments are malformed, so the command will fail anyway.
      return false;
    }
    return keys.stream().anyMatch(key -> isLocked(request, key.argument()));
  }

  private boolean isLocked(Request request, int argument) {
    return keyspace != null
        && argument < request.argc()
        && Arrays.binarySearch(
                hashes, keyspace.hash(request.address(argument), request.length(argument)))
            >= 0;
  }
}
