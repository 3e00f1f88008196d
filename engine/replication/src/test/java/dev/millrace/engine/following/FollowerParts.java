package dev.millrace.engine.following;

import dev.millrace.aof.transfer.ReplicationCounters;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.StreamBounds;
import dev.millrace.engine.client.RequestWriter;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.transaction.TransactionCommands;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.core.CatchUp;
import dev.millrace.engine.core.Core;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.core.ReplicaCondition;
import dev.millrace.engine.following.connection.MasterLinkSettings;
import dev.millrace.engine.following.delay.ApplyLimitFile;
import dev.millrace.engine.following.delay.Delay;
import dev.millrace.engine.following.delay.LogReread;
import dev.millrace.engine.following.delay.StreamIntake;
import dev.millrace.engine.following.history.BaseFirst;
import dev.millrace.engine.following.history.BaseFirstObstacles;
import dev.millrace.engine.following.link.CurrentLink;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.following.queue.MasterStreamQueue;
import dev.millrace.engine.following.queue.ReplicaPosition;
import dev.millrace.engine.following.queue.StreamPace;
import dev.millrace.engine.following.queue.StreamPipes;
import dev.millrace.engine.following.stream.FailedCommands;
import dev.millrace.engine.following.stream.MasterStream;
import dev.millrace.engine.following.stream.StreamPipe;
import dev.millrace.engine.persistence.Storage;
import dev.millrace.engine.persistence.stream.StreamStore;
import dev.millrace.engine.pipeline.Dispatcher;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.pipeline.RequestRing;
import dev.millrace.engine.pipeline.Statistics;
import dev.millrace.engine.recovery.CommandTrial;
import dev.millrace.engine.recovery.stream.StreamBatch;
import dev.millrace.engine.replication.Serving;
import dev.millrace.engine.replication.attached.Replicas;
import dev.millrace.engine.replication.resync.ReplicaLinks;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A fixture that holds the components of a replica, without a server, threads or files. The test
 * controls the clock.
 *
 * <p>The fixture defines a test command, {@code NOTE word}, which adds its argument to {@link
 * #applied}. Tests replicate this command to see what the replica has applied.
 */
public final class FollowerParts implements AutoCloseable {
  public final Config config = new Config();
  public final Core core = Core.of(Environment.SYSTEM, config);
  public final Clients clients = core.clients();
  public final CommandTable commands = core.commands();
  public final RequestRing requests = core.requests();
  public final Dataset dataset = core.dataset();
  public final Storage storage = new Storage(core, StreamBounds.DEFAULT, () -> {});
  public final StreamStore store = storage.store();
  private final Serving master = new Serving(core, storage);
  public final ReplicaLinks replication = master.replication();
  public final ReplicationStream stream;
  public final Dispatcher dispatcher;
  public final StreamPipes pipes =
      new StreamPipes(
          commands,
          () -> new CommandTrial(Environment.SYSTEM, config, on -> table -> {}),
          () -> false);
  public final MasterStream applier;
  public final Delay delay;
  public final ReplicaCondition condition = core.condition();
  public final CurrentLink link = new CurrentLink(condition);
  public final ReplicaPosition position;
  public final MasterStreamQueue queue;

  /**
   * Records what the replica has applied. Each {@code NOTE word} command appends its word to this
   * list.
   */
  public final List<String> applied = new ArrayList<>();

  /**
   * The reader through which a delayed replica reads commands back from its own AOF. The fixture
   * replaces the reader each time the delay is turned on.
   */
  private @Nullable LogReread reread;

  private final List<StreamPipe> rereadPipes = new ArrayList<>();

  public long nowMillis = 1_700_000_000_000L;

  /** Creates a replica with an empty replication stream. */
  public FollowerParts() {
    stream = store.stream();
    stream.following(true);
    dispatcher =
        new Dispatcher(
            Environment.SYSTEM,
            dataset.call,
            dataset.effects,
            stream,
            new Statistics(),
            List.of(),
            List.of());
    dataset.dispatching.setServing(dispatcher);
    commands.add(Command.named("note").arity(2).handledBy(call -> applied.add(call.text(1))));
    commands.add(Command.named("write").arity(2).flags(CommandFlag.WRITE).handledBy(_ -> {}));
    commands.addAll(new TransactionCommands(dispatcher.transactions()));
    Client client = dataset.newInternalClient(1);
    applier =
        new MasterStream(
            dispatcher,
            stream,
            dataset.keyspace,
            client,
            () -> nowMillis,
            storage.digests(),
            new FailedCommands(condition, dispatcher.unexpectedErrors(), () -> {}));
    delay =
        new Delay(
            config,
            store,
            applier,
            new StreamIntake(stream, () -> {}),
            offset -> {
              reread = new LogReread(store.aof(), rereadPipe(), offset);
              return reread;
            },
            new ApplyLimitFile(
                core.jobs(), config.persistence.logDirectory(), requests::submit, () -> nowMillis),
            () -> nowMillis,
            millis -> millis);
    position = new ReplicaPosition(condition, delay);
    queue =
        new MasterStreamQueue(
            Environment.SYSTEM,
            link,
            applier,
            delay,
            position,
            condition,
            stream,
            clients,
            pipes,
            requests,
            () -> false,
            new Unpaced());
  }

  private static final class Unpaced implements StreamPace {
    @Override
    public void begin(Master master, CatchUp.Resync after) {}

    @Override
    public void update(long nowMillis) {}

    @Override
    public boolean isPaused() {
      return false;
    }
  }

  private StreamPipe rereadPipe() {
    rereadPipes.add(pipes.fromLog(() -> {}));
    return rereadPipes.getLast();
  }

  /**
   * Creates a master link whose dependencies are stubs. Tests never start the link, so the stubs
   * are never called.
   */
  public static MasterLink newLink() {
    return new MasterLink(
        new ReplicaOf("nowhere", 1),
        unused(MasterLink.Follower.class),
        unused(MasterLinkSettings.class),
        new ReplicationCounters());
  }

  private static <T> T unused(Class<T> type) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> {
              if (method.isDefault()) {
                return InvocationHandler.invokeDefault(proxy, method, arguments);
              }
              throw new AssertionError(method);
            }));
  }

  /** Encodes one command as RESP. */
  public static byte[] encode(String... arguments) {
    return RequestWriter.encode(StandardCharsets.ISO_8859_1, List.of(arguments));
  }

  /** Encodes space-separated commands as RESP. */
  public static byte[] bytes(String... commands) {
    ByteBuffer all = ByteBuffer.allocate(4096);
    for (String command : commands) {
      all.put(encode(command.split(" ")));
    }
    byte[] bytes = new byte[all.position()];
    all.flip().get(bytes);
    return bytes;
  }

  /**
   * Simulates a delayed replica receiving commands from its master. A real replica would write them
   * to its AOF and read them back later. This fixture has no files, so it hands them directly to
   * {@link #reread}.
   */
  public void journal(String... sent) throws IOException {
    journal(bytes(sent), bytes(sent));
  }

  public void journal(byte[] bytes, byte[] readBack) throws IOException {
    try (StreamPipe received = pipes.fromMaster(true, () -> {})) {
      received.write(bytes, bytes.length);
      delay.journal(Objects.requireNonNull(received.peek()));
      received.discard();
      Objects.requireNonNull(reread).deliver(readBack, readBack.length);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  /** Applies whole commands without a link. */
  public void apply(byte[] bytes) throws IOException {
    try (StreamPipe received = pipes.fromMaster(false, () -> {})) {
      received.write(bytes, bytes.length);
      StreamBatch batch = Objects.requireNonNull(received.peek());
      while (!batch.isApplied()) {
        applier.apply(batch, batch.end());
      }
      received.discard();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  @Override
  public void close() throws IOException {
    applier.close();
    dispatcher.close();
    delay.close();
    queue.close();
    rereadPipes.forEach(StreamPipe::close);
    master.close();
    store.close();
    core.close();
  }

  public BaseFirst newBaseFirst() {
    return new BaseFirst(
        new BaseFirstObstacles(config, storage, dataset.keyspace, condition, clients),
        link,
        new Replicas(),
        () -> {},
        () -> nowMillis);
  }
}
