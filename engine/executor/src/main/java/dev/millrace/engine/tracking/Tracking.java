package dev.millrace.engine.tracking;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.command.KeyFinder;
import dev.millrace.engine.command.KeyWait;
import dev.millrace.engine.command.TrackedKeys;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.RecentChanges;
import dev.millrace.engine.memory.HeapShare;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.pipeline.CallObserver;
import dev.millrace.engine.pipeline.Slice;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.pubsub.Frame;
import dev.millrace.engine.pubsub.Outbox;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Implements key tracking for client-side caching. Records which clients have read each key, and
 * sends them one invalidation when the key changes. In BCAST mode, all changes under a client's
 * prefixes are sent at the end of each executor loop iteration.
 *
 * <p>A client gets the invalidation for its own write after that command's reply. RESP3 clients get
 * push messages, and a RESP2 redirect target gets Pub/Sub messages.
 *
 * <p>At most {@code tracking-table-max-keys} keys are tracked (law L7). Beyond that, random keys
 * are invalidated and no longer tracked. If pending invalidations exceed their share of the heap,
 * they are replaced by one invalidation of all keys.
 *
 * <p>Owned by: executor thread.
 */
public final class Tracking implements TrackedKeys, CallObserver, Slice, AutoCloseable {
  private static final String CHANNEL = "__redis__:invalidate";
  private static final int BUCKETS_PER_SLICE = 256;
  private static final int EVICTIONS_PER_SLICE = 100;

  private final SlabAllocator memory;
  private final Clients clients;
  private final Call call;
  private final Outbox outbox;
  private final LongSupplier keysMax;
  private final RandomGenerator random;

  private ReaderTable readers;
  private final ArrayDeque<ReaderTable> retired = new ArrayDeque<>();

  /** The BCAST prefixes, sorted in byte order. Each char of a map key represents one byte. */
  private final Map<String, PrefixWatch> prefixes = new TreeMap<>();

  private boolean prefixesChanged;
  private int tracking;
  private boolean scriptHasRead;

  /**
   * The keys to invalidate for the current client once its command or transaction ends. A null
   * element means all keys.
   */
  private final List<byte @Nullable []> pending = new ArrayList<>();

  /** The total size of the changed keys copied to the heap in this executor loop iteration. */
  private long copiedBytes;

  private final Frame keys = new Frame();
  private final Frame frame = new Frame();

  /**
   * Starts with no tracking clients.
   *
   * @param call identifies the current client
   * @param keysMax the limit on tracked keys; 0 for none
   */
  public Tracking(
      SlabAllocator memory,
      Clients clients,
      Call call,
      Outbox outbox,
      LongSupplier keysMax,
      RandomGenerator random) {
    this.memory = memory;
    this.clients = clients;
    this.call = call;
    this.outbox = outbox;
    this.keysMax = keysMax;
    this.random = random;
    this.readers = new ReaderTable(memory, call.keyspace().hashing());
  }

  /** A client's tracking state; null if tracking is off. */
  public static @Nullable TrackingState of(Client client) {
    return (TrackingState) client.tracking();
  }

  /** The number of clients with tracking on. */
  public int clients() {
    return tracking;
  }

  /** The number of tracked keys. */
  public long totalKeys() {
    return readers.keys();
  }

  /** The number of tracked (key, client) pairs. */
  public long totalItems() {
    return readers.items();
  }

  /** The number of BCAST prefixes. */
  public int totalPrefixes() {
    return prefixes.size();
  }

  /** Enables tracking or updates its options. The caller has already validated the options. */
  void enable(Client client, TrackingState wanted, List<byte[]> wantedPrefixes) {
    TrackingState state = of(client);
    if (state == null) {
      state = new TrackingState();
      client.tracking(state);
      tracking++;
    }
    state.brokenRedirect = false;
    state.broadcast = wanted.broadcast;
    state.optIn = wanted.optIn;
    state.optOut = wanted.optOut;
    state.noLoop = wanted.noLoop;
    state.redirect = wanted.redirect;
    if (state.broadcast) {
      if (wantedPrefixes.isEmpty()) {
        watch(client, state, new byte[0]);
      }
      for (byte[] prefix : wantedPrefixes) {
        watch(client, state, prefix);
      }
    }
  }

  private void watch(Client client, TrackingState state, byte[] prefix) {
    String name = new String(prefix, java.nio.charset.StandardCharsets.ISO_8859_1);
    PrefixWatch watch = prefixes.computeIfAbsent(name, _ -> new PrefixWatch(prefix));
    if (watch.clients.add(client)) {
      state.prefixes.add(watch);
      state.prefixes.sort((one, other) -> Arrays.compareUnsigned(one.prefix, other.prefix));
    }
  }

  /** Disables tracking, also on disconnect. The client's table entries are removed lazily. */
  public void disable(Client client) {
    TrackingState state = of(client);
    if (state == null) {
      return;
    }
    for (PrefixWatch watch : state.prefixes) {
      watch.clients.remove(client);
      if (watch.clients.isEmpty()) {
        prefixes.values().remove(watch);
      }
    }
    client.tracking(null);
    tracking--;
  }

  @Override
  public void ran(Client client, Request request, Command command, long nanos) {
    TrackingState state = of(client);
    if (state == null) {
      return;
    }
    // When emulating Redis 7.0, track all of a script's declared keys if the script has read any
    // key.
    boolean reads = command.feedsMonitorFirst() ? scriptHasRead : command.has(CommandFlag.READONLY);
    scriptHasRead &= !command.feedsMonitorFirst();
    if (reads) {
      trackKeys(client, state, request, command);
    }
  }

  @Override
  public void blocked(Client client, Request request, Command command) {
    TrackingState state = of(client);
    if (state != null) {
      state.cachingWhenBlocked = state.caching;
    }
  }

  @Override
  public void begins(Client client, Request request, Command command) {
    scriptHasRead = false;
  }

  @Override
  public void ranInScript(Client client, Request request, Command command, long nanos) {
    if (!command.has(CommandFlag.READONLY)) {
      return;
    }
    if (call.repliesAsRedis70()) {
      scriptHasRead = true;
      return;
    }
    // Track the keys for the client that started the script, not for the script's pseudo-client.
    // The runsScript() check excludes the MILLRACE ONCE command, whose internal reads also reach
    // this method.
    Client caller = call.current();
    TrackingState state = caller == null ? null : of(caller);
    if (caller != null && state != null && caller.runsScript()) {
      trackKeys(caller, state, request, command);
    }
  }

  private void trackKeys(Client client, TrackingState state, Request request, Command command) {
    boolean caching =
        client.blocker() instanceof KeyWait ? state.cachingWhenBlocked : state.caching;
    if (state.broadcast
        || (state.optIn && !caching)
        || (state.optOut && caching)
        || command.has(CommandFlag.PUBSUB)) {
      return;
    }
    List<KeyFinder.Key> found;
    try {
      found = KeyFinder.find(command, request, 0);
    } catch (CommandError noKeys) {
      return;
    }
    for (KeyFinder.Key key : found) {
      long address = request.address(key.argument());
      int length = request.length(key.argument());
      readers.add(address, length, call.keyspace().hash(address, length), client.id());
      keepWithinLimit();
    }
  }

  /**
   * Evicts a bounded number of tracked keys if the table exceeds {@code tracking-table-max-keys}.
   * More calls are needed only after that limit was lowered.
   *
   * @return whether the table is still over the limit
   */
  private boolean keepWithinLimit() {
    long max = keysMax.getAsLong();
    if (max == 0) {
      return false;
    }
    for (int i = 0; i < EVICTIONS_PER_SLICE && readers.keys() > max; i++) {
      invalidate(readers.takeAny(random));
    }
    return readers.keys() > max;
  }

  @Override
  public int interest() {
    return prefixes.size() + (readers.keys() > 0 ? 1 : 0);
  }

  @Override
  public void changed(Database database, long keyAddress, int keyLength, long hash) {
    if (!prefixes.isEmpty()) {
      noteForPrefixes(keyAddress, keyLength);
    }
    if (readers.keys() > 0) {
      long entry = readers.take(keyAddress, keyLength, hash);
      if (entry != 0) {
        invalidate(entry);
      }
    }
  }

  private void noteForPrefixes(long key, int length) {
    byte[] copy = null;
    for (PrefixWatch watch : prefixes.values()) {
      if (watch.allChanged || !watch.covers(key, length)) {
        continue;
      }
      prefixesChanged = true;
      copy = copy == null ? copy(key, length) : copy;
      if (copy == null) {
        watch.allChanged = true;
        watch.changed.clear();
      } else {
        // Remember which client changed the key last. If that client uses NOLOOP, it gets no
        // invalidation for the key.
        watch.changed.put(copy, call.current());
      }
    }
  }

  /**
   * Copies a key to the Java heap. Returns null if the keys copied in this executor loop iteration
   * would take more heap than {@link HeapShare} allows.
   */
  private byte @Nullable [] copy(long key, int length) {
    copiedBytes += length;
    return HeapShare.fits(copiedBytes) ? Memory.bytes(key, length) : null;
  }

  /** Invalidates an entry's key for all its readers, and frees the entry. */
  private void invalidate(long entry) {
    long key = ReaderTable.keyAddress(entry);
    int length = ReaderTable.keyLength(entry);
    Client current = call.current();
    for (int i = 0; i < ReaderTable.clients(entry); i++) {
      Client client = clients.byId(ReaderTable.client(entry, i));
      TrackingState state = client == null ? null : of(client);
      if (client == null || state == null || state.broadcast) {
        continue;
      }
      if (client != current) {
        keys.beginPart().array(1).bulk(key, length);
        send(client, state);
      } else if (!state.noLoop) {
        byte[] copy = copy(key, length);
        if (copy == null) {
          pending.clear();
        }
        pending.add(copy);
      }
    }
    readers.free(entry);
  }

  @Override
  public void flushed() {
    if (tracking > 0) {
      for (Client client : clients.all()) {
        TrackingState state = of(client);
        if (state == null) {
          continue;
        }
        if (client == call.current()) {
          pending.add(null);
        } else {
          sendNull(client, state);
        }
      }
    }
    if (readers.keys() > 0) {
      retired.add(readers);
      readers = new ReaderTable(memory, call.keyspace().hashing());
    }
  }

  private void sendNull(Client client, TrackingState state) {
    keys.beginPart().nullBulk(client.reply().protocol());
    send(client, state);
  }

  /**
   * Called when keys were evicted to free memory for the next command. Sends the current client its
   * invalidations immediately, so that they precede that command's reply.
   */
  public void keysEvicted() {
    Client client = call.current();
    if (client != null) {
      sendPending(client, of(client));
    }
  }

  private void sendPending(Client client, @Nullable TrackingState state) {
    if (pending.isEmpty()) {
      return;
    }
    // The state is null if a transaction changed tracked keys and then turned tracking off. Send
    // the invalidations for those keys anyway.
    TrackingState effective = state == null ? new TrackingState() : state;
    for (byte @Nullable [] key : pending) {
      if (key == null) {
        sendNull(client, effective);
      } else {
        keys.beginPart().array(1).bulk(key);
        send(client, effective);
      }
    }
    pending.clear();
  }

  /**
   * Sends a client the invalidations for its own writes, after its command or transaction has
   * replied.
   */
  public void unitEnded(Client client) {
    TrackingState state = of(client);
    sendPending(client, state);
    if (state != null && state.caching && !client.transaction().isOpen()) {
      Command last = client.lastCommand();
      state.caching = last != null && last.fullName().startsWith("client|");
    }
  }

  /** Sends the BCAST invalidations at the end of an executor loop iteration. */
  public void roundEnded() {
    copiedBytes = 0;
    if (!prefixesChanged) {
      return;
    }
    prefixesChanged = false;
    for (PrefixWatch watch : prefixes.values()) {
      if (watch.changed.isEmpty() && !watch.allChanged) {
        continue;
      }
      for (Client client : watch.clients) {
        TrackingState state = of(client);
        if (state == null) {
          continue;
        }
        if (watch.allChanged) {
          sendNull(client, state);
        } else if (collect(watch, state.noLoop ? client : null)) {
          send(client, state);
        }
      }
      watch.changed.clear();
      watch.allChanged = false;
    }
  }

  /** Encodes the changed keys, omitting those changed by {@code except}; false if none remain. */
  private boolean collect(PrefixWatch watch, @Nullable Client except) {
    int count = 0;
    for (Client writer : watch.changed.values()) {
      count += except == null || writer != except ? 1 : 0;
    }
    keys.beginPart().array(count);
    watch.changed.forEach((key, writer) -> {
      if (except == null || writer != except) {
        keys.bulk(key);
      }
    });
    return count > 0;
  }

  /** Sends the contents of {@link #keys} to a client or its redirect target. */
  private void send(Client client, TrackingState state) {
    Client to = client;
    if (state.redirect != 0) {
      to = clients.byId(state.redirect);
      if (to == null) {
        state.brokenRedirect = true;
        if (client.reply().protocol() == 3) {
          frame.begin(2).bulk("tracking-redir-broken").integer(state.redirect);
          outbox.send(client, frame.address(), frame.bytes());
        }
        return;
      }
    }
    if (to.reply().protocol() == 3) {
      frame.begin(2).bulk("invalidate");
    } else if (to != client && to.isSubscriber()) {
      frame.begin(3).protocol(2).bulk("message").bulk(CHANNEL);
    } else {
      // RESP2 has no push messages.
      return;
    }
    if (to != client && hasUnsentValue(client)) {
      // If the invalidation came first, the client would cache that value for good.
      to.unsent().shows(RecentChanges.UNSETTLED);
    }
    outbox.send(to, frame.address(), frame.bytes(), keys.address(), keys.bytes());
    keys.done();
  }

  private static boolean hasUnsentValue(Client client) {
    Connection connection = client.connection();
    return client.unsent().knownOffset() > 0 || (connection != null && connection.hasHeldReplies());
  }

  /** Returns an existing prefix of the client that overlaps {@code prefix}, or null. */
  static byte @Nullable [] overlapping(@Nullable TrackingState state, byte[] prefix) {
    if (state != null) {
      for (PrefixWatch watch : state.prefixes) {
        if (watch.overlaps(prefix)) {
          return watch.prefix;
        }
      }
    }
    return null;
  }

  /** Whether one prefix starts with the other. */
  static boolean overlap(byte[] one, byte[] other) {
    int shorter = Math.min(one.length, other.length);
    return Arrays.equals(one, 0, shorter, other, 0, shorter);
  }

  /**
   * Incrementally frees tracking entries after a database flush, or after {@code
   * tracking-table-max-keys} was lowered.
   */
  @Override
  public boolean run(long nowMillis) {
    boolean beyondLimit = keepWithinLimit();
    ReaderTable oldest = retired.peek();
    if (oldest != null && !oldest.clearSome(BUCKETS_PER_SLICE)) {
      oldest.close();
      retired.remove();
    }
    return beyondLimit || !retired.isEmpty();
  }

  @Override
  public void close() {
    readers.close();
    retired.forEach(ReaderTable::close);
    keys.close();
    frame.close();
  }
}
