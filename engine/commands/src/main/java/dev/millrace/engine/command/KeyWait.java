package dev.millrace.engine.command;

import dev.millrace.engine.keyspace.KeyTable;
import org.jspecify.annotations.Nullable;

/**
 * The state of a client that is blocked on keys, as in BLPOP. {@link KeyWaiters#await} starts the
 * wait. The wait ends when the client is served, times out, is unblocked by another client, or
 * disconnects.
 *
 * <p>Owned by: executor thread.
 */
public final class KeyWait implements Blocker {
  /** The reply sent on timeout. */
  @FunctionalInterface
  public interface TimeoutReply {
    /** Writes the reply. */
    void write(Client client);
  }

  /** Replies with a null array, as BLPOP, BLMOVE, BZPOPMIN and XREAD do when they time out. */
  public static final TimeoutReply NULL_ARRAY = client -> client.reply().nullArray();

  final Client client;
  final Command command;
  final int wanted;
  final KeyAttempt attempt;
  private final TimeoutReply timeoutReply;
  private final KeyWaiters waiters;
  private final int firstKey;
  private final int keys;
  private long spentNanos;
  private boolean counted;

  /** The head of this client's list of queue nodes, one for each key that it waits on. */
  @Nullable Node first;

  KeyWait(
      KeyWaiters waiters,
      Call call,
      int firstKey,
      int keys,
      int wanted,
      KeyAttempt attempt,
      TimeoutReply timeoutReply) {
    this.waiters = waiters;
    this.client = call.client();
    this.command = call.command();
    this.firstKey = firstKey;
    this.keys = keys;
    this.wanted = wanted;
    this.attempt = attempt;
    this.timeoutReply = timeoutReply;
  }

  /** The blocked command. */
  public Command command() {
    return command;
  }

  /** Index of the first key among the command's arguments. */
  public int firstKey() {
    return firstKey;
  }

  /** How many keys the command names. */
  public int keys() {
    return keys;
  }

  /** Adds the run time of one attempt to serve the blocked command. */
  public void spent(long nanos) {
    spentNanos += nanos;
    command.statistics().ended(nanos, false);
  }

  /** Counts the call in INFO commandstats, at most once. */
  public void countCall() {
    if (!counted) {
      counted = true;
      command.statistics().ran(0, false);
    }
  }

  /** The total run time of all attempts to serve the blocked command. */
  public long spentNanos() {
    return spentNanos;
  }

  @Override
  public void timedOut(Client blocked) {
    timeoutReply.write(blocked);
    countCall();
  }

  @Override
  public void refused(Client blocked, String error) {
    blocked.reply().error(error);
    countCall();
    command.statistics().ended(0, true);
  }

  @Override
  public void abandoned(Client blocked) {
    waiters.forget(this);
  }

  /**
   * Records that one client waits for one key. It is a node in two linked lists: the clients that
   * wait for the key, and the keys that the client waits for.
   */
  static final class Node {
    final KeyWait wait;
    final WaitedKey key;

    /** Index of the key among the waiting command's arguments. */
    final int argument;

    final @Nullable Node nextOfWait;
    @Nullable Node nextOfKey;
    @Nullable Node previousOfKey;

    Node(KeyWait wait, WaitedKey key, int argument) {
      this.wait = wait;
      this.key = key;
      this.argument = argument;
      this.nextOfWait = wait.first;
    }
  }

  /** A key and the queue of clients blocked on it. */
  static final class WaitedKey extends KeyTable.Key<WaitedKey> {
    /**
     * Bit mask of the value types that the queued clients wait for; see {@link
     * KeyWaiters#typeMask}.
     */
    int wanted;

    /** Whether the key is in the ready queue. */
    boolean ready;

    @Nullable Node first;
    @Nullable Node last;

    WaitedKey(int database, long hash, long address, int length) {
      super(database, hash, address, length);
    }
  }
}
