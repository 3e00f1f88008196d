package dev.millrace.engine.server;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.DeletionPropagation;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.command.KeyWaiters;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.keyspace.KeyspaceClock;
import dev.millrace.engine.keyspace.Watches;
import dev.millrace.engine.memory.KeyHashing;
import dev.millrace.engine.memory.Scratch;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.pipeline.Clock;
import dev.millrace.engine.pipeline.Dispatcher;
import dev.millrace.engine.protocol.DroppedReplies;
import dev.millrace.engine.protocol.ReplyPool;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.snapshot.DumpPayload;
import dev.millrace.engine.value.ValueTypes;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The dataset and what commands see of it: keyspace, watches, the effects of the unit that runs.
 *
 * <p>Owned by: executor thread.
 */
final class Dataset implements AutoCloseable {
  final Clock clock = new Clock(System::currentTimeMillis);
  final SlabAllocator memory = new SlabAllocator();

  /**
   * What clients have us remember: keys they watch or wait for, channels. Apart from the dataset's,
   * which is another thread's while a replica loads its master's.
   */
  final SlabAllocator clientMemory = new SlabAllocator();

  final Keyspace keyspace;
  final Watches watches;
  final KeyWaiters waiters;
  final Effects effects = new Effects();
  final ReplyPool replies = new ReplyPool();
  final DumpPayload payload = new DumpPayload();

  /** Dispatches the commands of the log while it is replayed; else null. */
  @Nullable Dispatcher replaying;

  /** Keys of the file that was loaded last, and those it had that were left out as expired. */
  volatile long keysLoaded;

  volatile long keysExpiredInFile;

  /** Takes the sources of function libraries that an RDB file holds. */
  Consumer<byte[]> onLibrary = source -> {};

  final Scratch scratch = new Scratch();

  /** The server's own client, which replays the log; its replies go nowhere. */
  final Client internal;

  /** Asks what the server itself wants to know, while the other loads, too. */
  final Client asking;

  final Call call;

  /** The types of value beside the string. */
  final ValueTypes types;

  Dataset(Config config, Clients clients) {
    keyspace = newKeyspace(config, memory, KeyspaceClock.of(clock));
    types = new ValueTypes(memory, config.encodings, keyspace);
    watches = new Watches(keyspace, clientMemory);
    waiters = new KeyWaiters(keyspace, clientMemory, clients);
    internal = newObeyedClient(0);
    asking = newObeyedClient(0);
    Command none = Command.named("none").arity(1).handledBy(each -> {}).build();
    call = new Call(keyspace, watches, waiters, effects, internal, none);
    DeletionPropagation.tell(keyspace, types.hashes(), effects, call);
  }

  /** An empty keyspace, of the same form for everybody who may exchange his with another. */
  static Keyspace newKeyspace(Config config, SlabAllocator memory, KeyspaceClock clock) {
    return new Keyspace(
        memory,
        clock,
        new SplittableRandom(),
        config.server.databases.intValue(),
        config.cluster.enabled.value() ? SlotHashing.KEYS : KeyHashing.PLAIN);
  }

  /** A client of no connection, whose commands are never refused and whose replies go nowhere. */
  Client newObeyedClient(long id) {
    Client client =
        new Client(id, null, new ReplyWriter(replies, new DroppedReplies()), clock.getAsLong());
    client.authenticate(true);
    client.masterOrInternal(true);
    return client;
  }

  /** A file was loaded. Whichever thread has the dataset at the time. */
  void loaded(long keys, long expired) {
    keysLoaded = keys;
    keysExpiredInFile = expired;
  }

  /** Lets the next thread that uses it become the owner. */
  void handOver() {
    memory.handOver();
    clientMemory.handOver();
  }

  @Override
  public void close() {
    internal.transaction().close();
    asking.transaction().close();
    watches.close();
    waiters.close();
    keyspace.close();
    types.close();
    memory.close();
    clientMemory.close();
    effects.close();
    payload.close();
    scratch.close();
    replies.close();
  }
}
