package dev.millrace.engine.command;

import com.sun.management.ThreadMXBean;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.bitmap.BitmapCommands;
import dev.millrace.engine.command.generic.GenericCommands;
import dev.millrace.engine.command.geo.GeoCommands;
import dev.millrace.engine.command.hash.HashCommands;
import dev.millrace.engine.command.hyperloglog.HyperLogLogCommands;
import dev.millrace.engine.command.list.ListCommands;
import dev.millrace.engine.command.script.FunctionCommands;
import dev.millrace.engine.command.script.Libraries;
import dev.millrace.engine.command.script.ScriptCommands;
import dev.millrace.engine.command.script.ScriptEngine;
import dev.millrace.engine.command.script.Scripts;
import dev.millrace.engine.command.set.SetCommands;
import dev.millrace.engine.command.sort.SortCommands;
import dev.millrace.engine.command.sortedset.SortedSetCommands;
import dev.millrace.engine.command.stream.StreamCommands;
import dev.millrace.engine.command.string.StringCommands;
import dev.millrace.engine.command.transaction.TransactionCommands;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.RedisVersion;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.keyspace.KeyspaceClock;
import dev.millrace.engine.keyspace.Watches;
import dev.millrace.engine.memory.KeyHashing;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.memory.Scratch;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.pipeline.Dispatcher;
import dev.millrace.engine.pipeline.LookAhead;
import dev.millrace.engine.pipeline.Statistics;
import dev.millrace.engine.pipeline.StreamLookAhead;
import dev.millrace.engine.plugin.DatasetContext;
import dev.millrace.engine.plugin.Plugin;
import dev.millrace.engine.plugin.Plugins;
import dev.millrace.engine.protocol.DoubleFormat;
import dev.millrace.engine.protocol.ReplyBuffer;
import dev.millrace.engine.protocol.ReplyPool;
import dev.millrace.engine.protocol.ReplySink;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.protocol.RequestBuffer;
import dev.millrace.engine.protocol.RequestDecoder;
import dev.millrace.engine.protocol.RequestLimits;
import dev.millrace.engine.snapshot.DumpPayload;
import dev.millrace.engine.value.ValueTypes;
import java.io.ByteArrayOutputStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Runs commands through the decoder and dispatcher without sockets or threads. Replies and
 * propagated commands are returned as text, one char per byte.
 *
 * <p>The clock advances only when the test moves it. Closing checks for memory leaks.
 *
 * <p>Owned by: the test's thread.
 */
public final class CommandRunner implements AutoCloseable {
  private static final int INPUT_BYTES = 4096;
  private static final int DATABASES = 16;
  private static final long VALUE_BYTES_MAX = 512L * 1024 * 1024;

  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  /** The initial clock value, in Unix milliseconds. */
  public static final long START_MILLIS = 1_700_000_000_000L;

  private final CommandTable table = new CommandTable();
  private final SlabAllocator memory = new SlabAllocator();
  private final ReplyPool pool;
  private final Config config = new Config();
  private final Keyspace keyspace;
  private final ValueTypes types;
  private final Watches watches;
  private final KeyWaiters waiters;
  private final Effects effects = new Effects();
  private final DumpPayload payload = new DumpPayload();
  private final Scratch scratch = new Scratch();
  private final Call call;
  private final Dispatcher dispatcher;
  private final LookAhead lookAhead;
  private final StreamLookAhead streamLookAhead;
  private final ScriptEngine scriptEngine;
  private final Scripts scripts;
  private final Libraries libraries;
  private final List<List<String>> stream = new ArrayList<>();
  private final List<Session> sessions = new ArrayList<>();
  private final Request request = new Request();
  private final RequestBuffer input = new RequestBuffer(INPUT_BYTES);
  private final RequestDecoder decoder;
  private final Request effect = new Request();
  private final RequestBuffer effectInput = new RequestBuffer(INPUT_BYTES);
  private final RequestDecoder effectDecoder =
      new RequestDecoder((name, length) -> null, new RequestLimits());
  private long nowMillis = START_MILLIS;
  private boolean recording = true;
  private long valueBytesMax = VALUE_BYTES_MAX;
  private boolean memoryLimited;
  private long sparseBytesMax = 3000;

  /**
   * Creates a runner with an empty dataset, the built-in commands and those of the given plugins.
   */
  public CommandRunner(long seed, Plugin... plugins) {
    this(KeyHashing.PLAIN, seed, plugins);
  }

  /** Creates a runner with the given key hashing: by cluster slot, or plain. */
  public CommandRunner(KeyHashing hashing, long seed, Plugin... plugins) {
    this(RedisVersion.V7_0, hashing, seed, plugins);
  }

  /**
   * Creates a runner that emulates the given Redis version. The other constructors use 7.0, to
   * match Debian's Redis.
   */
  public CommandRunner(RedisVersion version, long seed, Plugin... plugins) {
    this(version, KeyHashing.PLAIN, seed, plugins);
  }

  public CommandRunner(RedisVersion version, KeyHashing hashing, long seed, Plugin... plugins) {
    config.server.redisVersion.value(version);
    table.reporting(version);
    pool =
        new ReplyPool(version.isRedis70() ? DoubleFormat.SEVENTEEN_DIGITS : DoubleFormat.SHORTEST);
    KeyspaceClock clock =
        new KeyspaceClock() {
          @Override
          public long millis() {
            return nowMillis;
          }

          @Override
          public long nanos() {
            return nowMillis * 1_000_000;
          }
        };
    keyspace = new Keyspace(memory, clock, new SplittableRandom(seed), DATABASES, hashing);
    lookAhead = new LookAhead(keyspace);
    streamLookAhead = new StreamLookAhead(keyspace);
    decoder = new RequestDecoder(table.on(hashing), new RequestLimits());
    types = new ValueTypes(memory, config.encodings, keyspace);
    watches = new Watches(keyspace, memory);
    Session internal = new Session(0);
    waiters = new KeyWaiters(keyspace, memory, new Clients());
    call = new Call(keyspace, watches, waiters, effects, internal.client, nothing(), version);
    DeletionPropagation.register(keyspace, types.hashes(), effects, call);
    dispatcher =
        new Dispatcher(
            Environment.SYSTEM,
            call,
            effects,
            (JoiningSink) this::record,
            new Statistics(),
            List.of(),
            List.of());
    scriptEngine =
        new ScriptEngine(
            Environment.SYSTEM, table, pool, dispatcher::scripts, () -> 5_000, List::of);
    scripts = new Scripts(scriptEngine);
    libraries = new Libraries(scriptEngine);
    Plugins allPlugins = new Plugins(List.of(plugins));
    allPlugins.join(new DatasetContext(types, scratch));
    table.addAll(
        allPlugins.commands(),
        new StringCommands(() -> valueBytesMax, scratch),
        new BitmapCommands(() -> valueBytesMax, scratch),
        new HyperLogLogCommands(() -> sparseBytesMax, scratch, keyspace),
        new StreamCommands(types.streams(), config.encodings, scratch),
        new HashCommands(types.hashes()),
        new SetCommands(types.sets()),
        new SortedSetCommands(types, keyspace.random()),
        new GeoCommands(types),
        new GenericCommands(
            payload, () -> true, () -> valueBytesMax, () -> false, () -> memoryLimited, () -> {}),
        new ListCommands(types.lists()),
        new SortCommands(types, memory),
        new TransactionCommands(dispatcher.transactions()),
        new ScriptCommands(scriptEngine, scripts),
        new FunctionCommands(scriptEngine, libraries, () -> true));
  }

  /** The script cache. */
  public Scripts scripts() {
    return scripts;
  }

  /** The function libraries. */
  public Libraries libraries() {
    return libraries;
  }

  private static Command nothing() {
    return Command.named("nothing").arity(1).handledBy(call -> {}).build();
  }

  /** A new client. */
  public Session connect() {
    Session session = new Session(sessions.size() + 1);
    sessions.add(session);
    return session;
  }

  /** The default client, created on first use. */
  public Session client() {
    return sessions.isEmpty() ? connect() : sessions.getFirst();
  }

  /** Runs a command on {@link #client} and returns the raw reply. */
  public String wire(Object... arguments) {
    return client().wire(arguments);
  }

  /** The context passed to command handlers. */
  public Call call() {
    return call;
  }

  /** The commands propagated since the last call, each as {@code db> argument argument}. */
  public List<String> takeStream() {
    return takeStreamArguments().stream()
        .map(command ->
            command.getFirst() + "> " + String.join(" ", command.subList(1, command.size())))
        .toList();
  }

  /**
   * Returns the commands propagated since the last call of this method. Each command is a list that
   * starts with the database number, for example {@code [0, SET, k, v]}.
   */
  public List<List<String>> takeStreamArguments() {
    List<List<String>> taken = List.copyOf(stream);
    stream.clear();
    return taken;
  }

  /** The configuration. Changes to encoding limits take effect immediately. */
  public Config config() {
    return config;
  }

  public Keyspace keyspace() {
    return keyspace;
  }

  /** The allocator of the keyspace. */
  public SlabAllocator memory() {
    return memory;
  }

  public CommandTable table() {
    return table;
  }

  public long nowMillis() {
    return nowMillis;
  }

  /** Advances the clock. */
  public void advanceMillis(long millis) {
    nowMillis += millis;
  }

  /** Sets the clock, to keep it in step with a real server. */
  public void setMillis(long millis) {
    nowMillis = millis;
  }

  /** Sets {@code proto-max-bulk-len}. */
  public void valueBytesMax(long bytes) {
    valueBytesMax = bytes;
  }

  /** Sets {@code hll-sparse-max-bytes}. */
  public void sparseBytesMax(long bytes) {
    sparseBytesMax = bytes;
  }

  /** Sets whether commands behave as if {@code maxmemory} were configured. */
  public void memoryLimited(boolean value) {
    memoryLimited = value;
  }

  /** Replaces the key with the list that {@code LPUSH key x} would create. */
  public void putList(int database, String key) {
    byte[] bytes = key.getBytes(StandardCharsets.ISO_8859_1);
    try (Region region = new Region(bytes.length + 1L)) {
      long element = region.address() + bytes.length;
      Memory.put(region.address(), bytes, 0, bytes.length);
      Memory.putByte(element, (byte) 'x');
      long hash = keyspace.hash(region.address(), bytes.length);
      Database into = keyspace.database(database);
      into.delete(region.address(), bytes.length, hash);
      types.lists().push(into, region.address(), bytes.length, hash, 0, true, element, 1);
    }
  }

  private void record(int database, long address, long bytes) {
    if (!recording) {
      return;
    }
    effectInput.clear();
    effectDecoder.reset();
    effectInput.append(address, (int) bytes);
    effectDecoder.decode(effectInput, 2);
    if (effectInput.count() != 1 || effectInput.error() != null) {
      throw new AssertionError(
          "an effect is one whole command: "
              + new String(Memory.bytes(address, (int) bytes), StandardCharsets.ISO_8859_1));
    }
    effectInput.select(0, effect);
    List<String> command = new ArrayList<>();
    command.add(Integer.toString(database));
    for (int i = 0; i < effect.argc(); i++) {
      command.add(effect.text(i));
    }
    stream.add(command);
  }

  @Override
  public void close() {
    sessions.forEach(Session::close);
    dispatcher.close();
    scripts.close();
    libraries.close();
    scriptEngine.close();
    watches.close();
    waiters.close();
    keyspace.close();
    types.close();
    payload.close();
    scratch.close();
    effects.close();
    pool.close();
    input.close();
    effectInput.close();
    memory.close();
  }

  /** One client. */
  public final class Session {
    private final ByteArrayOutputStream received = new ByteArrayOutputStream();
    private final ReplyWriter reply;
    private final Client client;

    private Session(long id) {
      reply =
          new ReplyWriter(
              pool,
              new ReplySink() {
                @Override
                public void send(
                    @Nullable ReplyBuffer first,
                    @Nullable RequestBuffer completes,
                    boolean closeAfter) {
                  if (first != null) {
                    received.writeBytes(first.chainToArray());
                    first.discardChain();
                  }
                }

                @Override
                public void released(int bytes) {}
              });
      client = new Client(id, null, reply, nowMillis);
      client.authenticate(true);
    }

    /** Sets the protocol version, 2 or 3. */
    public Session protocol(int version) {
      reply.protocol(version);
      return this;
    }

    /** Sets whether commands run as if they came from a master or the AOF. */
    public void masterOrInternal(boolean value) {
      client.masterOrInternal(value);
    }

    /** Selects a database. */
    public Session select(int database) {
      client.select(database);
      return this;
    }

    /** Runs a command. Arguments other than {@code byte[]} are converted with {@code toString}. */
    public String wire(Object... arguments) {
      return send(encode(arguments));
    }

    /** Runs the encoded commands and returns the raw replies. */
    public String send(byte[] bytes) {
      received.reset();
      input.clear();
      decoder.reset();
      input.append(bytes, 0, bytes.length);
      decoder.decode(input, Integer.MAX_VALUE);
      if (input.error() != null || decoder.consumed() != bytes.length) {
        throw new IllegalArgumentException("not whole commands");
      }
      streamLookAhead.load(
          input, 0, Math.min(input.count(), StreamLookAhead.GROUP), client.database());
      lookAhead.loadBuckets(input, 0, client.database());
      lookAhead.loadEntries(input, 0, client.database());
      lookAhead.endEntries();
      lookAhead.loadMembers(input, 0, client.database());
      lookAhead.endMembers();
      for (int i = 0; i < input.count(); i++) {
        if (i % LookAhead.GROUP == 0) {
          lookAhead.advance(input, i, client.database());
        }
        input.select(i, request);
        dispatcher.dispatch(client, request, nowMillis, 0);
      }
      reply.flush(null, false);
      return received.toString(StandardCharsets.ISO_8859_1);
    }

    /**
     * Runs the encoded commands repeatedly, discarding replies and propagated commands.
     *
     * @return the heap bytes that this thread allocated meanwhile
     */
    public long allocatedBytes(int times, byte[] bytes) {
      input.clear();
      decoder.reset();
      input.append(bytes, 0, bytes.length);
      decoder.decode(input, Integer.MAX_VALUE);
      recording = false;
      long before = THREADS.getCurrentThreadAllocatedBytes();
      for (int i = 0; i < times; i++) {
        for (int j = 0; j < input.count(); j++) {
          input.select(j, request);
          dispatcher.dispatch(client, request, nowMillis, 0);
        }
        reply.truncate(0);
      }
      recording = true;
      return THREADS.getCurrentThreadAllocatedBytes() - before;
    }

    private void close() {
      watches.unwatch(client.watcher());
      client.transaction().close();
    }
  }

  /** Encodes a command as RESP. */
  public static byte[] encode(Object... arguments) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.writeBytes(("*" + arguments.length + "\r\n").getBytes(StandardCharsets.US_ASCII));
    for (Object argument : arguments) {
      byte[] bytes =
          argument instanceof byte[] given
              ? given
              : argument.toString().getBytes(StandardCharsets.ISO_8859_1);
      out.writeBytes(("$" + bytes.length + "\r\n").getBytes(StandardCharsets.US_ASCII));
      out.writeBytes(bytes);
      out.writeBytes(new byte[] {'\r', '\n'});
    }
    return out.toByteArray();
  }
}
