package dev.millrace.engine.core;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.DeletionPropagation;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.command.KeyWaiters;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.RedisVersion;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.keyspace.KeyspaceClock;
import dev.millrace.engine.keyspace.Watches;
import dev.millrace.engine.memory.KeyHashing;
import dev.millrace.engine.memory.Scratch;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.pipeline.Clock;
import dev.millrace.engine.protocol.DoubleFormat;
import dev.millrace.engine.protocol.DroppedReplies;
import dev.millrace.engine.protocol.ReplyPool;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.snapshot.DumpPayload;
import dev.millrace.engine.value.ValueTypes;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * The dataset and the related state that commands use: the keyspace, watched keys, and the writes
 * that the running command or transaction will propagate.
 *
 * <p>Owned by: executor thread.
 */
public final class Dataset implements AutoCloseable {
  public final Environment environment;

  public final Clock clock;
  public final SlabAllocator memory;

  /**
   * Allocator for per-client state: watched keys, blocking keys and channels. It is separate from
   * the dataset's allocator, which another thread owns while a replica loads a full sync.
   */
  public final SlabAllocator clientMemory;

  public final Keyspace keyspace;
  public final Watches watches;
  public final KeyWaiters waiters;
  public final Effects effects = new Effects();
  public final ReplyPool replies;
  public final DumpPayload payload = new DumpPayload();

  /** The serialized values that MIGRATE is sending. Its network thread subtracts them. */
  public final AtomicLong migratingBytes = new AtomicLong();

  /** Runs commands on this dataset. */
  public final Dispatching dispatching = new Dispatching();

  /** Number of keys in the last loaded file, and number of keys skipped as expired. */
  private volatile long keysLoaded;

  private volatile long keysExpiredInFile;

  private Consumer<byte[]> onLibrary = source -> {};

  public final Scratch scratch = new Scratch();

  /** The internal client that replays the AOF. Its replies are discarded. */
  public final Client internal;

  /**
   * A client without a connection, used when the server itself needs to run a command and read the
   * reply. It is separate from {@link #internal}, which may be busy replaying the AOF.
   */
  public final Client queryClient;

  public final Call call;

  /** The non-string value types. */
  public final ValueTypes types;

  public Dataset(Environment environment, Config config, Clients clients) {
    this.environment = environment;
    clock = new Clock(environment);
    memory = new SlabAllocator(environment);
    clientMemory = new SlabAllocator(environment);
    RedisVersion version = config.server.redisVersion.value();
    replies =
        new ReplyPool(version.isRedis70() ? DoubleFormat.SEVENTEEN_DIGITS : DoubleFormat.SHORTEST);
    keyspace = newKeyspace(environment, config, memory, clock.forKeyspace());
    types = new ValueTypes(memory, config.encodings, keyspace);
    watches = new Watches(keyspace, clientMemory);
    waiters = new KeyWaiters(keyspace, clientMemory, clients);
    internal = newInternalClient(0);
    queryClient = newInternalClient(0);
    Command none = Command.named("none").arity(1).handledBy(each -> {}).build();
    call = new Call(keyspace, watches, waiters, effects, internal, none, version);
    DeletionPropagation.register(keyspace, types.hashes(), effects, call);
  }

  /**
   * Creates an empty keyspace. Keyspaces created here have the same layout, so they can be swapped.
   */
  public static Keyspace newKeyspace(
      Environment environment, Config config, SlabAllocator memory, KeyspaceClock clock) {
    Keyspace keyspace =
        new Keyspace(
            memory,
            clock,
            environment.newRandom(),
            config.server.databases.intValue(),
            config.cluster.enabled.value() ? SlotHashing.KEYS : KeyHashing.PLAIN);
    keyspace.skipped().allow(config.persistence.skipUnsupportedTypes.value());
    return keyspace;
  }

  /**
   * Creates a client without a connection. Its commands are never rejected, and its replies are
   * discarded.
   */
  public Client newInternalClient(long id) {
    Client client =
        new Client(id, null, new ReplyWriter(replies, new DroppedReplies()), clock.getAsLong());
    client.authenticate(true);
    client.masterOrInternal(true);
    return client;
  }

  /**
   * Records the key counts of a loaded file. Called by the thread that currently owns the dataset.
   */
  public void loaded(long keys, long expired) {
    keysLoaded = keys;
    keysExpiredInFile = expired;
  }

  /** The number of keys in the file that was loaded last. */
  public long keysLoaded() {
    return keysLoaded;
  }

  /** The number of expired keys in the last loaded file. */
  public long keysExpiredInFile() {
    return keysExpiredInFile;
  }

  /** Loads a function library from an RDB file. */
  public void loadLibrary(byte[] source) {
    onLibrary.accept(source);
  }

  void onLibrary(Consumer<byte[]> loader) {
    onLibrary = loader;
  }

  /** Releases ownership to the next thread that uses the dataset. */
  public void handOver() {
    memory.handOver();
    clientMemory.handOver();
  }

  @Override
  public void close() {
    close(true);
  }

  /** Like {@link #close}, but reads no value, because one may be half changed. */
  public void abandon() {
    close(false);
  }

  private void close(boolean isWhole) {
    internal.transaction().close();
    queryClient.transaction().close();
    watches.close();
    waiters.close();
    if (isWhole) {
      keyspace.close();
    } else {
      memory.abandon();
    }
    types.close();
    memory.close();
    clientMemory.close();
    effects.close();
    payload.close();
    scratch.close();
    replies.close();
  }
}
