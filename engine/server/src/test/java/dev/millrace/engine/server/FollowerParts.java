package dev.millrace.engine.server;

import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.transaction.TransactionCommands;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.pipeline.Dispatcher;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.pipeline.RequestRing;
import dev.millrace.engine.pipeline.Statistics;
import dev.millrace.engine.replication.KeptLog;
import dev.millrace.engine.replication.MasterLink;
import dev.millrace.engine.replication.MasterLinkSettings;
import dev.millrace.engine.replication.MasterStream;
import dev.millrace.engine.replication.ReplicationCounters;
import dev.millrace.engine.replication.StreamIntake;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * What follows a master, without a server, a thread or a file: the master's stream has the command
 * {@code NOTE word}, and time is what the test says.
 */
final class FollowerParts implements AutoCloseable {
  final Config config = new Config();
  final Clients clients = new Clients();
  final CommandTable commands = new CommandTable();
  final RequestRing requests = new RequestRing(16);
  final StreamParts parts;
  final ReplicationStream stream;
  final Dispatcher dispatcher;
  final MasterStream applier;
  final Delay delay;
  final CurrentLink link = new CurrentLink();
  final DatasetPosition position;
  final MasterStreamQueue reception;

  /** The words that were applied, in order. */
  final List<String> applied = new ArrayList<>();

  /** What reads our log again for the delay that began last. */
  LogReread reread;

  long nowMillis = CommandRunner.START_MILLIS;

  final Dataset dataset = new Dataset(config, clients);

  /** A replica whose stream is empty. */
  FollowerParts() {
    parts = new StreamParts(config, 0, offset -> {}, (state, why) -> {});
    stream = parts.stream;
    stream.following(true);
    dispatcher =
        new Dispatcher(
            dataset.call, dataset.effects, stream, new Statistics(), List.of(), List.of());
    commands.add(Command.named("note").arity(2).handledBy(call -> applied.add(call.text(1))));
    commands.addAll(new TransactionCommands(dispatcher.transactions()));
    Client master = dataset.newObeyedClient(1);
    applier =
        new MasterStream(
            dispatcher,
            stream,
            dataset.keyspace,
            master,
            commands,
            () -> nowMillis,
            () -> {},
            () -> {});
    reread = new LogReread(parts.log, requests);
    delay =
        new Delay(
            config,
            stream,
            applier,
            new StreamIntake(stream, commands, () -> {}),
            offset -> {
              reread = new LogReread(parts.log, requests);
              return reread;
            },
            () -> nowMillis,
            () -> false);
    position = new DatasetPosition(stream, applier, delay);
    reception = new MasterStreamQueue(link, applier, delay, position, stream, clients);
  }

  /** What takes snapshots of it. */
  SnapshotParts newSnapshots(Supplier<ReplicationHistory> history) {
    return new SnapshotParts(
        config,
        dataset,
        requests,
        stream,
        history,
        () -> position,
        List::of,
        CommandRunner.START_MILLIS);
  }

  /** What serves its replicas, with a stream that has this history. */
  ReplicationParts newReplication(SnapshotParts snapshots, ReplicationHistory begun) {
    return new ReplicationParts(
        config,
        clients,
        () -> nowMillis,
        requests,
        parts,
        snapshots,
        new Startup(null, null, begun, 0, 0, List.of()),
        () -> {},
        unused(KeptLog.class),
        () -> position,
        () -> {
          throw new AssertionError("nobody asks for the role");
        });
  }

  /** A link that is never started, and so asks nobody for anything. */
  static MasterLink newLink() {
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
              throw new AssertionError(method);
            }));
  }

  /** Commands as a master sends them, each of words with spaces between. */
  static byte[] bytes(String... commands) {
    ByteBuffer all = ByteBuffer.allocate(4096);
    for (String command : commands) {
      all.put(CommandRunner.encode((Object[]) command.split(" ")));
    }
    byte[] bytes = new byte[all.position()];
    all.flip().get(bytes);
    return bytes;
  }

  /** Journals commands of the master that are to be applied later, and reads them again at once. */
  void journal(String... sent) throws IOException {
    byte[] bytes = bytes(sent);
    delay.journal(bytes, bytes.length);
    reread.add(ByteBuffer.wrap(bytes));
  }

  @Override
  public void close() throws IOException {
    applier.close();
    delay.close();
    parts.close();
    dataset.close();
  }
}
