package dev.millrace.engine.command;

import dev.millrace.engine.config.RedisVersion;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.keyspace.Watches;
import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.protocol.Request;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The context of the running command: its arguments, client, reply and changes to the dataset. One
 * instance is reused for all commands.
 *
 * <p>Owned by: executor thread.
 */
public final class Call {
  private final Keyspace keyspace;
  private final Watches watches;
  private final KeyWaiters waiters;
  private final Effects effects;
  private final RedisVersion version;
  private final ExpiredFields expiredFields = new ExpiredFields();

  private @Nullable KeyEventListener keyEvents;
  private long replyBytes;
  private TrackedKeys tracked = TrackedKeys.NONE;
  private @Nullable Client current;
  private boolean withoutTouch;
  private Client client;
  private Request request;
  private Command command;
  private long nowMillis;
  private long changes;
  private boolean replaced;
  private long changesTotal;
  private long changesAtLoad;
  private boolean isOnReplica;

  /**
   * Creates the instance that is reused for all commands.
   *
   * @param internal the initial value of {@link #client()}, until the first command runs
   */
  public Call(
      Keyspace keyspace,
      Watches watches,
      KeyWaiters waiters,
      Effects effects,
      Client internal,
      Command placeholder,
      RedisVersion version) {
    this.version = version;
    this.keyspace = keyspace;
    this.watches = watches;
    this.waiters = waiters;
    this.effects = effects;
    this.client = internal;
    this.request = new Request();
    this.command = placeholder;
  }

  /** Resets the context for the next command. Called only by the dispatcher. */
  public void begin(Client caller, Request newRequest, Command newCommand, long millis) {
    this.client = caller;
    this.request = newRequest;
    this.command = newCommand;
    this.nowMillis = millis;
    this.changes = 0;
    this.replaced = false;
  }

  /** Saved per-command state: the fields set by {@link #begin} and by the handler. */
  public record SavedState(
      Client client,
      Request request,
      Command command,
      long nowMillis,
      long changes,
      boolean replaced) {}

  /** Saves the current command's state so that a nested command can run. */
  public SavedState saveState() {
    return new SavedState(client, request, command, nowMillis, changes, replaced);
  }

  /** Restores the state saved by {@link #saveState}. */
  public void restoreState(SavedState saved) {
    this.client = saved.client;
    this.request = saved.request;
    this.command = saved.command;
    this.nowMillis = saved.nowMillis;
    this.changes = saved.changes;
    this.replaced = saved.replaced;
  }

  /**
   * Finishes the command, and queues it for propagation if it changed data. Called only by the
   * dispatcher.
   */
  public void end() {
    if (changes > 0) {
      changesTotal += changes;
      if (isOnReplica && !client.isMasterOrInternal() && command.isWrite()) {
        keyspace.localWrites(true);
      }
      if (!replaced) {
        effects.verbatim(client.database(), request);
      }
    }
  }

  /**
   * Whether the command is being replayed from a master or the AOF. Such a command is already in
   * the replication stream, so it is not propagated again.
   */
  public boolean isReplayed() {
    return client.isMasterOrInternal() && !effects.isMigration();
  }

  /** Sets whether the server is a replica, where client writes are not propagated. */
  public void isOnReplica(boolean value) {
    isOnReplica = value;
  }

  boolean isOnReplica() {
    return isOnReplica;
  }

  /** The version that the server reports. */
  public RedisVersion version() {
    return version;
  }

  /** Whether replies are those of Redis 7.0, byte for byte ({@code redis-version 7.0}). */
  public boolean repliesAsRedis70() {
    return version.isRedis70();
  }

  /**
   * Whether options added after Redis 7.0 are accepted. Always true for commands from a master or
   * the AOF.
   */
  public boolean acceptsLaterOptions() {
    return !version.isRedis70() || client.isMasterOrInternal();
  }

  public Client client() {
    return client;
  }

  public Request request() {
    return request;
  }

  /** The running command. For a subcommand, this is the subcommand and not its container. */
  public Command command() {
    return command;
  }

  public ReplyWriter reply() {
    return client.reply();
  }

  public Keyspace keyspace() {
    return keyspace;
  }

  /** The database the client has selected. */
  public Database database() {
    return keyspace.database(client.database());
  }

  /**
   * Returns the current time to use for expiry and for timestamps stored in values. A consensus
   * group shares one such clock, which can be behind the wall clock.
   */
  public long nowMillis() {
    return keyspace.clock().millis();
  }

  /**
   * The Unix time from which a relative TTL counts. In a replay of the AOF, that is when the
   * command first ran.
   */
  public long writtenMillis() {
    return client.options().writtenMillis(nowMillis());
  }

  /** Returns the server's monotonic time, for timeouts and ages. It is not a Unix time. */
  public long serverMillis() {
    return nowMillis;
  }

  public int argc() {
    return request.argc();
  }

  public long address(int argument) {
    return request.address(argument);
  }

  public int length(int argument) {
    return request.length(argument);
  }

  /**
   * Compares an argument with a lower-case keyword, ignoring case.
   *
   * <p>If the command comes from a master, the argument is compared only up to its first NUL byte.
   * Redis compares keywords that way, so it accepts {@code "NX\0abc"} as NX, and then propagates
   * the argument unchanged.
   */
  public boolean is(int argument, byte[] lowerCaseWord) {
    int length = request.length(argument);
    int wordLength = lowerCaseWord.length;
    if (length <= wordLength || !client.isMasterOrInternal()) {
      return request.is(argument, lowerCaseWord);
    }
    long address = request.address(argument);
    return Memory.getByte(address + wordLength) == 0
        && Memory.equalIgnoreCase(address, wordLength, lowerCaseWord);
  }

  /** Returns an argument as a lower-case keyword, by the same rules as {@link #is}. Allocates. */
  public String keyword(int argument) {
    String text = request.text(argument).toLowerCase(Locale.ROOT);
    int end = client.isMasterOrInternal() ? text.indexOf(0) : -1;
    return end < 0 ? text : text.substring(0, end);
  }

  public String text(int argument) {
    return request.text(argument);
  }

  /**
   * Returns the hash of a key argument. For the first key, the I/O thread has already computed the
   * hash.
   */
  public long keyHash(int argument) {
    if (argument == command.firstKey() && request.command() == command) {
      return request.keyHash();
    }
    return keyspace.hash(request.address(argument), request.length(argument));
  }

  /**
   * An argument as a signed 64-bit integer.
   *
   * @throws CommandError "ERR value is not an integer or out of range"
   */
  public long longArgument(int argument) {
    return longArgument(argument, CommandError.NOT_AN_INTEGER);
  }

  /** Parses an argument as a signed 64-bit integer, or throws the given error. */
  public long longArgument(int argument, CommandError error) {
    long at = request.address(argument);
    int bytes = request.length(argument);
    if (!Decimal.isLong(at, bytes)) {
      throw error;
    }
    return Decimal.parse(at, bytes);
  }

  /**
   * Records {@code count} changes to the dataset. The command is propagated verbatim unless the
   * handler replaces it through {@link #effect}.
   */
  public void changed(long count) {
    changes += count;
  }

  /** The number of changes that the running command has recorded. */
  public long changes() {
    return changes;
  }

  /** Records one change to the dataset. */
  public void changed() {
    changes++;
  }

  /**
   * Starts building a command that is propagated in place of the running one, such as PEXPIREAT for
   * EXPIRE. It applies to the client's selected database. Call again to propagate several commands.
   *
   * @param argc the number of arguments, including the command name
   */
  public Effects effect(int argc) {
    replaced = true;
    return effects.command(client.database(), argc, request);
  }

  /** Like {@link #effect(int)}, for a command that applies to the given database. */
  public Effects effect(Database database, int argc) {
    replaced = true;
    return effects.command(database.index(), argc, request);
  }

  /**
   * Suppresses propagation of this command although it changed the dataset. Use it when the change
   * is propagated in another way.
   */
  public void withoutPropagation() {
    replaced = true;
  }

  /**
   * When one command propagates several commands, they are normally wrapped in MULTI/EXEC. This
   * method turns that off for the running command. Use it if the command only deleted expired keys,
   * as SCAN can. Does nothing inside a transaction or script, which must stay atomic.
   */
  public void propagateWithoutMulti() {
    if (effects.count() > 1 && !client.mayNotBlock()) {
      effects.withoutMulti();
    }
  }

  /** Propagates the command verbatim even though it changed no key. */
  public void propagateAnyway() {
    if (changes == 0 && !replaced) {
      replaced = true;
      effects.verbatim(client.database(), request);
    }
  }

  /**
   * Call after modifying a key argument. Clients that WATCH the key will fail their EXEC, and
   * clients blocked on it are rechecked after the current command or transaction.
   */
  public void keyChanged(int argument) {
    if (isAnyKeyObserved()) {
      keyChanged(
          database(), request.address(argument), request.length(argument), keyHash(argument));
    }
  }

  /** Like {@link #keyChanged(Database, long, int, long)}, for a caller without the key's hash. */
  public void keyChanged(Database database, long keyAddress, int keyLength) {
    if (isAnyKeyObserved()) {
      keyChanged(database, keyAddress, keyLength, keyspace.hash(keyAddress, keyLength));
    }
  }

  private boolean isAnyKeyObserved() {
    return (watches.watchedKeys() | waiters.waitedKeys() | tracked.interest()) != 0;
  }

  /** Call after modifying a key in the given database. */
  public void keyChanged(Database database, long keyAddress, int keyLength, long hash) {
    if (isAnyKeyObserved()) {
      watches.touched(database, keyAddress, keyLength, hash);
      waiters.touched(database, keyAddress, keyLength, hash);
      tracked.changed(database, keyAddress, keyLength, hash);
    }
  }

  /**
   * Like {@link #keyChanged(int)}, for a change that cannot unblock any client, such as removing
   * stream entries.
   */
  public void keyReduced(int argument) {
    if ((watches.watchedKeys() | tracked.interest()) != 0) {
      long hash = keyHash(argument);
      watches.touched(database(), request.address(argument), request.length(argument), hash);
      tracked.changed(database(), request.address(argument), request.length(argument), hash);
    }
  }

  /** Signals that one or all databases were flushed (FLUSHDB, FLUSHALL). */
  public void databaseFlushed() {
    tracked.flushed();
  }

  /** Sets the listener that invalidates client-side caches when keys change. */
  public void onKeyChange(TrackedKeys listener) {
    this.tracked = listener;
  }

  /** The client whose command, transaction or script is running; otherwise null. */
  public @Nullable Client current() {
    return current;
  }

  /**
   * Sets the client whose command or transaction is running. Pass null when it ends. Called only by
   * the dispatcher.
   */
  public void current(@Nullable Client client) {
    this.current = client;
    boolean noTouch = client != null && client.isNoTouch();
    if (noTouch != withoutTouch) {
      withoutTouch = noTouch;
      keyspace.withoutTouch(noTouch);
    }
  }

  /** Sets the single listener for {@link #notify}; null removes it. */
  public void onKeyEvent(@Nullable KeyEventListener listener) {
    this.keyEvents = listener;
  }

  /**
   * Emits a keyspace notification.
   *
   * @param eventClass one bit of {@link dev.millrace.engine.config.KeyspaceEvents}
   * @param event the event name, such as {@code lpush}
   * @param argument index of the affected key, which is in the client's database
   */
  public void notify(int eventClass, String event, int argument) {
    notify(eventClass, event, database(), request.address(argument), request.length(argument));
  }

  /** Like {@link #notify(int, String, int)}, for any key in any database. */
  public void notify(
      int eventClass, String event, Database database, long keyAddress, int keyLength) {
    KeyEventListener listener = keyEvents;
    if (listener != null) {
      listener.onEvent(eventClass, event, database, keyAddress, keyLength);
    }
  }

  void notify(FieldEvent fields, String event, Database database, long keyAddress, int keyLength) {
    if (keyEvents != null) {
      keyEvents.onFieldEvent(fields, event, database, keyAddress, keyLength);
    }
  }

  /** The reply size of the last completed command. */
  public long replyBytes() {
    return replyBytes;
  }

  /** Records the reply size of the command that just ran. Called only by the dispatcher. */
  public void replyBytes(long bytes) {
    replyBytes = bytes;
  }

  /**
   * Returns the publisher of keyspace notifications for expired hash fields. Fields of one hash
   * that expire together share one notification.
   */
  public ExpiredFields expiredFields() {
    return expiredFields;
  }

  /** Whether events of any of these classes are published. */
  public boolean wantsEvents(int eventClasses) {
    return keyEvents != null && keyEvents.wants(eventClasses);
  }

  public Watches watches() {
    return watches;
  }

  /** The registry of clients blocked on keys, used by blocking commands. */
  public KeyWaiters waiters() {
    return waiters;
  }

  /** Counts changes that no command has made, so that the save points notice them. */
  public void changedWithoutCommand(long count) {
    changesTotal += count;
  }

  /** The number of dataset changes since startup, for INFO's rdb_changes_since_last_save. */
  public long changesTotal() {
    return changesTotal;
  }

  /** Called when the start has loaded the dataset, which counts the commands of an AOF. */
  public void datasetLoaded() {
    changesAtLoad = changesTotal;
  }

  /** The part of {@link #changesTotal} that came after the load. */
  public long changesSinceLoad() {
    return changesTotal - changesAtLoad;
  }
}
