package dev.millrace.engine.command;

import dev.millrace.engine.command.KeyWait.Node;
import dev.millrace.engine.command.KeyWait.WaitedKey;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.keyspace.KeyTable;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.HeapShare;
import dev.millrace.engine.memory.SlabAllocator;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Tracks the clients blocked on each key, in FIFO order, and the keys that may be ready to serve
 * them.
 *
 * <p>A blocking command tries its {@link KeyAttempt} on each of its keys. If none succeeds:
 *
 * <pre>
 *   if (call.client().mayNotBlock()) {         // inside MULTI or a script
 *     call.reply().nullArray();
 *   } else {
 *     call.waiters().await(call, 1, call.argc() - 2, KeyWaiters.typeMask(Entry.LIST),
 *         untilMillis, this::attempt, KeyWait.NULL_ARRAY);
 *   }
 * </pre>
 *
 * <p>Commands report changes through {@link Call#keyChanged}, as for WATCH; this costs one
 * comparison if no client is blocked. A key is ready when it holds a value type that a blocked
 * client wants.
 *
 * <p>After each command, EXEC or script, the executor serves the keys in the order in which they
 * became ready. Each key's clients are served in the order in which they blocked. A client whose
 * attempt fails keeps its place. A key that has expired in the meantime is deleted. Keys made ready
 * by an attempt join the end of the queue. Each attempt is propagated separately, after the command
 * that made the key ready.
 *
 * <p>Timeouts, CLIENT UNBLOCK and disconnects are handled by {@link Clients}.
 *
 * <p>Owned by: executor thread.
 */
public final class KeyWaiters implements AutoCloseable {
  /**
   * A type mask that wakes the client on every change to the key, including deletion. XREADGROUP
   * uses it to return an error when the stream is deleted.
   */
  public static final int ANYTHING = -1;

  private static final int ABSENT = 1 << 31;

  /**
   * Retries a blocked command, such as a BLPOP that an LPUSH has woken. The push and the pop are
   * propagated separately.
   */
  @FunctionalInterface
  public interface Server {
    /**
     * Retries a blocked client's command on one of its keys.
     *
     * @param argument the index of that key in the request
     * @return whether a reply was written, which ends the wait
     */
    boolean serve(Client client, KeyWait wait, KeyAttempt attempt, int argument);
  }

  private final Keyspace keyspace;
  private final Clients clients;
  private final ArrayDeque<WaitedKey> ready = new ArrayDeque<>();
  private final KeyTable<WaitedKey> keys;
  private final Set<KeyWait> timed = new LinkedHashSet<>();

  public KeyWaiters(Keyspace keyspace, SlabAllocator memory, Clients clients) {
    this.keyspace = keyspace;
    this.keys = new KeyTable<>(memory, WaitedKey::new);
    this.clients = clients;
  }

  /** The mask for waiting on values of one type, such as {@link Entry#LIST}. */
  public static int typeMask(int type) {
    return 1 << type;
  }

  /** Number of keys with blocked clients. */
  public int waitedKeys() {
    return keys.size();
  }

  /**
   * Blocks the calling client on keys in its database. The handler must then return without
   * replying. Requires that {@link Client#mayNotBlock} is false.
   *
   * @param firstKey argument index of the first key
   * @param count number of consecutive keys; duplicates are ignored
   * @param wanted one or more {@link #typeMask} masks, or {@link #ANYTHING}
   * @param untilMillis deadline on the executor's clock; 0 for no timeout
   * @param attempt run when one of the keys is ready
   * @param timeoutReply writes the reply on timeout
   */
  public void await(
      Call call,
      int firstKey,
      int count,
      int wanted,
      long untilMillis,
      KeyAttempt attempt,
      KeyWait.TimeoutReply timeoutReply) {
    Client client = call.client();
    assert !client.mayNotBlock();
    HeapShare.requireEntries(count);
    KeyWait wait = new KeyWait(this, call, firstKey, count, wanted, attempt, timeoutReply);
    Database database = call.database();
    for (int i = firstKey; i < firstKey + count; i++) {
      long hash = call.keyHash(i);
      queue(wait, keys.findOrAdd(database.index(), call.address(i), call.length(i), hash), i);
    }
    if (attempt.isTimed()) {
      timed.add(wait);
    }
    clients.block(client, wait, untilMillis);
  }

  private static void queue(KeyWait wait, WaitedKey key, int argument) {
    Node last = key.last;
    if (last != null && last.wait == wait) {
      return; // duplicate key
    }
    Node node = new Node(wait, key, argument);
    wait.first = node;
    key.wanted |= wait.wanted;
    node.previousOfKey = last;
    if (last == null) {
      key.first = node;
    } else {
      last.nextOfKey = node;
    }
    key.last = node;
  }

  /** Called after a key is written, deleted, expired or evicted. */
  public void touched(Database database, long keyAddress, int keyLength, long hash) {
    if (keys.size() == 0) {
      return;
    }
    WaitedKey key = keys.find(database.index(), keyAddress, keyLength, hash);
    if (key != null) {
      markIfReady(key);
    }
  }

  /** Called after a database is flushed, swapped or loaded. */
  public void replaced(Database database) {
    keys.forEach(key -> {
      if (key.database == database.index()) {
        markIfReady(key);
      }
    });
  }

  /** Called after all databases are flushed. */
  public void replacedAll() {
    for (int i = 0; i < keyspace.databases() && keys.size() > 0; i++) {
      replaced(keyspace.database(i));
    }
  }

  private void markIfReady(WaitedKey key) {
    if (!key.ready && ((key.wanted & currentTypeMask(key)) != 0 || isExpired(key))) {
      key.ready = true;
      ready.add(key);
    }
  }

  private boolean isExpired(WaitedKey key) {
    return keyspace.database(key.database).isExpired(key.address, key.length, key.hash);
  }

  /**
   * Returns the {@link #typeMask} mask for the type of the key's value, or {@link #ABSENT} if the
   * key does not exist.
   */
  private int currentTypeMask(WaitedKey key) {
    long entry = keyspace.database(key.database).findQuietly(key.address, key.length, key.hash);
    return entry == 0 ? ABSENT : typeMask(Entry.type(entry));
  }

  /**
   * Counts the keys on which a client waits for any change, including deletion ({@link #ANYTHING}).
   */
  public int keysWaitedForAnything() {
    int[] count = {0};
    keys.forEach(key -> count[0] += hasWaiterForAnything(key) ? 1 : 0);
    return count[0];
  }

  /**
   * Whether a client waits for any change to this key ({@link #ANYTHING}). This method checks each
   * waiting client, because {@link WaitedKey#wanted} may include clients that no longer wait.
   */
  private static boolean hasWaiterForAnything(WaitedKey key) {
    Node node = key.wanted == ANYTHING ? key.first : null;
    while (node != null && node.wait.wanted != ANYTHING) {
      node = node.nextOfKey;
    }
    return node != null;
  }

  /**
   * Schedules retries of blocked commands that depend on time, such as XREADGROUP CLAIM. {@link
   * KeyAttempt#becomesDue} decides when to retry.
   */
  public void tick(long nowMillis) {
    if (timed.isEmpty()) {
      return;
    }
    for (KeyWait wait : timed) {
      if (wait.attempt.becomesDue(nowMillis)) {
        for (Node node = wait.first; node != null; node = node.nextOfWait) {
          markIfReady(node.key);
        }
      }
    }
  }

  /** Whether any key is ready to be served. */
  public boolean hasReady() {
    return !ready.isEmpty();
  }

  /** Serves the clients blocked on ready keys, including keys that become ready in the process. */
  public void serveReady(Server server) {
    for (WaitedKey key = ready.poll(); key != null; key = ready.poll()) {
      if (key.first != null && isExpired(key)) {
        long _ = keyspace.database(key.database).findForWrite(key.address, key.length, key.hash);
      }
      Node node = key.first;
      while (node != null) {
        // Remember the next waiter first. Serving a client removes it from this queue, and serving
        // the last client removes the queue itself.
        Node next = node.nextOfKey;
        if ((node.wait.wanted & currentTypeMask(key)) != 0) {
          serve(server, node);
        }
        node = next;
      }
      // Clear key.ready last. Serving a client may modify this key. While the flag is set, such a
      // change cannot put the key back in the ready queue.
      key.ready = false;
    }
  }

  private void serve(Server server, Node node) {
    KeyWait wait = node.wait;
    long mark = wait.client.reply().bytesPending();
    if (server.serve(wait.client, wait, wait.attempt, node.argument)) {
      forget(wait);
      clients.unblock(wait.client, mark);
    }
  }

  /** Removes a blocked client from the queues of all its keys. */
  void forget(KeyWait wait) {
    if (wait.attempt.isTimed()) {
      timed.remove(wait);
    }
    for (Node node = wait.first; node != null; node = node.nextOfWait) {
      WaitedKey key = node.key;
      if (node.previousOfKey == null) {
        key.first = node.nextOfKey;
      } else {
        node.previousOfKey.nextOfKey = node.nextOfKey;
      }
      if (node.nextOfKey == null) {
        key.last = node.previousOfKey;
      } else {
        node.nextOfKey.previousOfKey = node.previousOfKey;
      }
      if (key.first == null) {
        keys.remove(key);
      }
    }
    wait.first = null;
  }

  /** Discards all waits without notifying their clients. */
  @Override
  public void close() {
    keys.close();
    ready.clear();
    timed.clear();
  }
}
