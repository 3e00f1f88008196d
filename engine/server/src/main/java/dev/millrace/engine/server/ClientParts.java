package dev.millrace.engine.server;

import dev.millrace.engine.acl.AccessControl;
import dev.millrace.engine.admin.ClientDescription;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigRewriter;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.part.OwnCommands;
import dev.millrace.engine.part.PartContext;
import dev.millrace.engine.pipeline.ReplyGate;
import dev.millrace.engine.pipeline.Statistics;
import dev.millrace.engine.pubsub.Messaging;
import dev.millrace.engine.replication.Replication;
import dev.millrace.engine.replication.Role;
import dev.millrace.engine.tracking.Tracking;
import java.time.Instant;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;

/** What the server keeps for its clients beside the dataset: messages, tracked keys, users. */
final class ClientParts implements AutoCloseable {
  final Messaging messaging;
  final Tracking tracking;
  final AccessControl access;
  final ClientEviction eviction;
  private final Config config;
  private final Clients clients;
  private final Keyspace keyspace;

  /** Parts for {@code clients}, who see {@code dataset}. */
  ClientParts(
      Config config,
      CommandTable commands,
      Dataset dataset,
      Clients clients,
      Statistics statistics) {
    this.config = config;
    this.clients = clients;
    keyspace = dataset.keyspace;
    eviction = new ClientEviction(config, clients, statistics);
    messaging = new Messaging(dataset.clientMemory, clients, config, ClientParts::microsNow);
    messaging.listenTo(dataset.call, dataset.keyspace);
    tracking =
        new Tracking(
            dataset.clientMemory,
            clients,
            dataset.call,
            messaging.outbox(),
            config.network.trackingTableMaxKeys::value,
            new SplittableRandom());
    dataset.call.onKeyChange(tracking);
    access =
        new AccessControl(
            config.server,
            commands,
            dataset.clientMemory,
            clients,
            messaging.pubSub(),
            dataset.clock,
            client -> ClientDescription.line(client, dataset.clock.getAsLong()));
    config.server.requirepass.onChange(
        () -> access.defaultPassword(config.server.requirepass.bytes()));
  }

  /** What a part of the server may use of this and of what is around it. */
  PartContext surroundings(
      Executor executor,
      TlsDirectives tls,
      OwnCommands commands,
      Role role,
      Replication replication,
      ReplyGate replies) {
    return new PartContext(
        config,
        clients,
        messaging.pubSub(),
        executor,
        tls.layer(config.tls.replication),
        new PartContext.NodeLayers(tls.layer(config.tls.cluster), tls.entrance(config.tls.cluster)),
        () -> new ConfigRewriter(config, Users.lines(config, access), false),
        keyspace,
        commands,
        role,
        replication,
        replies,
        () -> new DatasetOfPart(config));
  }

  /** Ends what a client listens to, watches and tracks. */
  void forget(Client client) {
    messaging.forget(client);
    tracking.disable(client);
  }

  /** The time of day in microseconds since the epoch. */
  static long microsNow() {
    Instant now = Instant.now();
    return now.getEpochSecond() * 1_000_000 + now.getNano() / 1_000;
  }

  @Override
  public void close() {
    messaging.close();
    tracking.close();
    access.close();
  }
}
