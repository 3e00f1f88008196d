package dev.millrace.engine.plugin;

import dev.millrace.engine.admin.FileJobs;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigRewriter;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.net.Machine;
import dev.millrace.engine.net.SocketLayer;
import dev.millrace.engine.net.TlsMaterial;
import dev.millrace.engine.pipeline.Clock;
import dev.millrace.engine.pipeline.ReplyGate;
import dev.millrace.engine.pubsub.PubSub;
import dev.millrace.engine.replication.resync.ReplicaLinks;
import dev.millrace.engine.replication.role.Role;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The server's services that a plugin ({@link Plugin}) may use beyond the dataset.
 *
 * @param machine the source of clocks, randomness, threads and sockets
 * @param config the loaded configuration
 * @param clients this server's clients
 * @param channels the Pub/Sub channels
 * @param executor runs tasks on the executor thread
 * @param jobs the background work on files for which a stop waits
 * @param toServers the socket layer for connections to other servers
 * @param nodes the socket layers of the cluster bus
 * @param tls the TLS configuration, for sockets that a library opens; available only if TLS is
 *     configured
 * @param file captures the current configuration for rewriting the config file
 * @param keyspace the keys
 * @param commands runs commands on behalf of the server
 * @param role whether this server is a master or a replica
 * @param replication the replication stream, its AOF and the replicas
 * @param replies holds replies until the writes they depend on are durable or committed
 * @param clock the executor's clock
 * @param progress a value that changes whenever the executor starts another command; readable from
 *     any thread
 * @param datasets creates a private dataset owned by the calling thread
 */
public record PluginContext(
    Machine machine,
    Config config,
    Clients clients,
    PubSub channels,
    Executor executor,
    FileJobs jobs,
    SocketLayer toServers,
    NodeLayers nodes,
    Supplier<TlsMaterial> tls,
    Supplier<ConfigRewriter> file,
    Keyspace keyspace,
    OwnCommands commands,
    Role role,
    ReplicaLinks replication,
    ReplyGate replies,
    Clock clock,
    LongSupplier progress,
    Supplier<OwnDataset> datasets) {
  /**
   * Wraps the sockets of the cluster bus in TLS, or leaves them as plain TCP.
   *
   * @param to for outgoing connections
   * @param from for accepted connections
   */
  public record NodeLayers(SocketLayer to, SocketLayer from) {}
}
