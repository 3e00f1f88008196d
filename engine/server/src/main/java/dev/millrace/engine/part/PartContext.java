package dev.millrace.engine.part;

import dev.millrace.engine.command.Clients;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigRewriter;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.net.SocketLayer;
import dev.millrace.engine.net.TlsMaterial;
import dev.millrace.engine.pipeline.Clock;
import dev.millrace.engine.pipeline.ReplyGate;
import dev.millrace.engine.pubsub.PubSub;
import dev.millrace.engine.replication.Replication;
import dev.millrace.engine.replication.Role;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * What a {@link ServerPart} may use that speaks to others, and not only to the dataset.
 *
 * @param config as it was read
 * @param clients those of this server
 * @param channels what they listen to
 * @param executor runs what it is given on the executor thread
 * @param toServers what is spoken with other servers
 * @param nodes what is spoken between the nodes of a cluster, by who connects and by who accepts
 * @param tls the TLS configuration, for sockets that a library opens; only if TLS is configured
 * @param file the configuration as it is now, to be written to its file
 * @param keyspace the keys
 * @param commands runs what changes them
 * @param role whether this server follows another
 * @param replication the replication stream, its AOF and the replicas
 * @param replies what waits to be told to clients
 * @param clock the executor's
 * @param progress changes whenever the executor goes on to another command; for any thread
 * @param datasets makes a dataset of a part's own, for the thread that asks
 */
public record PartContext(
    Config config,
    Clients clients,
    PubSub channels,
    Executor executor,
    SocketLayer toServers,
    NodeLayers nodes,
    Supplier<TlsMaterial> tls,
    Supplier<ConfigRewriter> file,
    Keyspace keyspace,
    OwnCommands commands,
    Role role,
    Replication replication,
    ReplyGate replies,
    Clock clock,
    LongSupplier progress,
    Supplier<OwnDataset> datasets) {
  /**
   * What is spoken between the nodes of a cluster.
   *
   * @param to by who connects
   * @param from by who accepts
   */
  public record NodeLayers(SocketLayer to, SocketLayer from) {}
}
