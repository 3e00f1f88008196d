package dev.millrace.engine.server;

import dev.millrace.engine.acl.AccessControl;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigException;
import dev.millrace.engine.net.Machine;
import dev.millrace.engine.net.NetworkServer;
import dev.millrace.engine.net.RequestSink;
import dev.millrace.engine.persistence.files.LogDirectories;
import dev.millrace.engine.protocol.CommandLookup;
import dev.millrace.engine.protocol.RequestLimits;
import dev.millrace.engine.pubsub.Outbox;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Configures the client listeners at startup and when directives change: ports, the Unix socket,
 * and protected mode.
 *
 * <p>Threads: the thread that starts the server, then the executor; {@link #port} any.
 */
final class ClientListeners {
  private static final Logger LOG = LoggerFactory.getLogger(ClientListeners.class);

  private final Machine machine;
  private final Config config;

  private final TlsDirectives tls;
  private final AccessControl access;
  private final LogDirectories directories;
  private final RequestLimits limits = new RequestLimits();
  private @Nullable NetworkServer network;

  ClientListeners(
      Machine machine,
      Config config,
      TlsDirectives tls,
      AccessControl access,
      LogDirectories directories) {
    this.machine = machine;
    this.config = config;

    this.tls = tls;
    this.access = access;
    this.directories = directories;
  }

  /** Creates the event loops. */
  void createLoops(CommandLookup commands, RequestSink sink) throws IOException {
    network =
        new NetworkServer(
            machine, NetworkDirectives.options(config.network), limits, commands, sink);
  }

  /** The event loops, after {@link #createLoops}. */
  NetworkServer network() {
    return Objects.requireNonNull(network, "the event loops are not created yet");
  }

  Machine machine() {
    return machine;
  }

  TlsDirectives tls() {
    return tls;
  }

  /** Begins to listen. */
  void open() throws IOException {
    network().restrictNewConnections(!access.isOpen());
    applyProtectedMode();
    if (config.network.port.value() == 0
        && config.tls.port.value() == 0
        && !config.network.unixsocket.isSet()) {
      throw new IOException("Configured to not listen anywhere, exiting.");
    }
    listen(config.network.port.value(), "TCP", network()::start);
    fitMaxclients();
    listen(config.tls.port.value(), "TLS", () -> tls.listen(network()));
    if (config.network.unixsocket.isSet()) {
      Path socket = config.persistence.directory().resolve(config.network.unixsocket.value());
      network().listenUnix(socket, config.network.unixsocketperm.intValue());
      if (config.network.unixsocketgroup.isSet()) {
        setGroup(socket, config.network.unixsocketgroup.value());
      }
    }
  }

  private void fitMaxclients() {
    long requested = config.network.maxclients.value();
    int fitting = network().clientsMax();
    if (requested > fitting) {
      config.network.maxclients.value(fitting);
      LOG.warn(
          "maxclients has been reduced from {} to {} to compensate for low ulimit. If you need"
              + " higher maxclients increase 'ulimit -n'.",
          requested,
          fitting);
    }
  }

  private void requireDescriptors() throws ConfigException {
    if (config.network.maxclients.value() > network().clientsMax()) {
      throw new ConfigException(
          "The operating system is not able to handle the specified number of clients, try with "
              + network().clientsMax());
    }
  }

  private static void setGroup(Path socket, String group) throws IOException {
    try {
      Files.setAttribute(
          socket,
          "posix:group",
          socket.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByGroupName(group));
    } catch (IOException e) {
      throw new IOException(
          "Cannot give the Unix socket to unixsocketgroup '"
              + group
              + "': the group must exist, and the server's user must be in it",
          e);
    }
  }

  @FunctionalInterface
  private interface Binder {
    void begin() throws IOException;
  }

  private static void listen(long port, String kind, Binder binder) throws IOException {
    try {
      binder.begin();
    } catch (IOException e) {
      throw new IOException(
          "Failed listening on port " + port + " (" + kind + "), aborting. " + e.getMessage(), e);
    }
  }

  /** The plain TCP port, or the TLS port if there is no plain one. */
  int port() {
    return network().port() != 0 ? network().port() : network().tlsPort();
  }

  /** Registers the listeners for directive changes. */
  void watch(Outbox outbox) {
    NetworkDirectives.watch(config.network, limits, outbox);
    config.network.port.onChange(
        () -> relisten("Unable to listen on this port. Check server logs."));
    config.network.bind.onChange(() -> {
      relisten("Failed to bind to specified addresses.");
      tls.relisten(network(), "Failed to bind to specified addresses.");
    });
    tls.watch(network());
    config.network.tcpKeepalive.onChange(
        () -> network().keepAliveSeconds(config.network.tcpKeepalive.intValue()));
    network().pollMicros(config.network.ioPollTime.value());
    config.network.ioPollTime.onChange(
        () -> network().pollMicros(config.network.ioPollTime.value()));
    network().lendCores(config.network.executorAffinity.value());
    config.network.executorAffinity.onChange(
        () -> network().lendCores(config.network.executorAffinity.value()));
    config.network.protectedMode.onChange(this::applyProtectedMode);
    config.network.maxclients.onChange(this::requireDescriptors);
    access.onAuthRequirementChange(() -> {
      network().restrictNewConnections(!access.isOpen());
      applyProtectedMode();
    });
  }

  /**
   * Rebinds the client port. This runs on the executor, because it is quick and rare, and CONFIG
   * SET must report the result.
   */
  private void relisten(String failure) throws ConfigException {
    try {
      network().relisten(config.network.bind.value(), config.network.port.intValue());
      directories.portChanged(config);
    } catch (IOException e) {
      LOG.warn("cannot listen on the new address or port: {}", e.getMessage());
      throw new ConfigException(failure);
    }
  }

  /** Applies protected mode: without a password, only local clients are accepted. */
  private void applyProtectedMode() {
    network().admitOnlyLocal(config.network.protectedMode.value() && access.isOpen());
  }
}
