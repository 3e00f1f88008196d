package dev.millrace.engine.server;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.following.ConfiguredLink;
import dev.millrace.engine.following.connection.MasterCheck;
import dev.millrace.engine.net.Machine;
import dev.millrace.engine.replication.resync.Consensus;
import java.util.function.Supplier;

/** The settings of this server's link to its master, including the client port to announce. */
final class LinkSettings extends ConfiguredLink {
  private final Config config;
  private final ClientListeners listeners;
  private final Supplier<Consensus> consensus;
  private final MasterCheck masterCheck;

  /** Values are read from the configuration on each call. */
  LinkSettings(
      Config config,
      ClientListeners listeners,
      Supplier<Consensus> consensus,
      MasterCheck masterCheck) {
    super(config, listeners.tls().layer(config.tls.replication));
    this.config = config;
    this.listeners = listeners;
    this.consensus = consensus;
    this.masterCheck = masterCheck;
  }

  @Override
  public String nodeName() {
    return consensus.get().nodeName();
  }

  @Override
  public MasterCheck masterCheck() {
    return masterCheck;
  }

  @Override
  public long retryMillis() {
    // With synchronous replication, try to reconnect several times within consensus-timeout. A
    // follower that is disconnected for longer is removed from the in-sync replicas.
    return isSynchronous() ? config.consensus.timeout.value() / 4 : super.retryMillis();
  }

  @Override
  public int listeningPort() {
    int announced = config.replication.replicaAnnouncePort.intValue();
    if (announced != 0) {
      return announced;
    }
    int secure = config.tls.replication.value() ? listeners.network().tlsPort() : 0;
    return secure != 0 ? secure : listeners.network().port();
  }

  @Override
  public Machine machine() {
    return listeners.machine();
  }
}
