package dev.millrace.engine.cluster;

import dev.millrace.engine.cluster.state.Settings;
import dev.millrace.engine.cluster.wire.Address;
import dev.millrace.engine.cluster.wire.NodeText;
import dev.millrace.engine.cluster.wire.Profile;
import dev.millrace.engine.config.ClusterSettings;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.Directive;
import dev.millrace.engine.config.NumberDirective;
import dev.millrace.engine.config.ReplicaOf;

/** The cluster settings, read from the server's configuration. */
record Directives(Config config) implements Settings {
  private ClusterSettings cluster() {
    return config.cluster;
  }

  @Override
  public long nodeTimeout() {
    // 24 days are as good as forever, and multiples of them do not overflow.
    return Math.min(cluster().nodeTimeout.value(), Integer.MAX_VALUE);
  }

  @Override
  public long blacklistTtl() {
    return cluster().blacklistTtl.value();
  }

  @Override
  public long replicaValidityFactor() {
    return cluster().replicaValidityFactor.value();
  }

  @Override
  public long migrationBarrier() {
    return cluster().migrationBarrier.value();
  }

  @Override
  public boolean allowReplicaMigration() {
    return cluster().allowReplicaMigration.value();
  }

  @Override
  public boolean hasChangeStream() {
    Directive key = config.find("change-stream-key");
    return key != null && !key.text().isEmpty();
  }

  @Override
  public boolean replicaNoFailover() {
    return cluster().replicaNoFailover.value();
  }

  @Override
  public boolean requireFullCoverage() {
    return cluster().requireFullCoverage.value();
  }

  @Override
  public long linkSendbufLimit() {
    return cluster().linkSendbufLimit.value();
  }

  @Override
  public long replicaPingPeriod() {
    return config.replication.replPingReplicaPeriod.value() * 1000;
  }

  @Override
  public Profile profile() {
    return new Profile(
        cluster().announceHostname.value(),
        cluster().announceHumanNodename.value(),
        cluster().announceClientIpv4.value(),
        cluster().announceClientIpv6.value(),
        cluster().announceClientPort.intValue(),
        cluster().announceClientTlsPort.intValue());
  }

  @Override
  public boolean busUsesTls() {
    return config.tls.cluster.value();
  }

  /**
   * The maximum heap memory for the send queue of one cluster bus link. More links need little
   * extra memory, because all queues share a single copy of each PUBLISH packet.
   */
  @Override
  public long queuedBytesMax() {
    return Runtime.getRuntime().maxMemory() / 8;
  }

  /** The address that a replica uses to replicate from the given node. */
  ReplicaOf replicationAddress(Address node) {
    return new ReplicaOf(node.ip(), node.portFor(config.tls.replication.value(), busUsesTls()));
  }

  /** The node's primary client port: the TLS port if the bus uses TLS. */
  private long port() {
    return config.tls.cluster.value() ? config.tls.port.value() : config.network.port.value();
  }

  /** The cluster bus port; invalid if above {@link Address#PORT_MAX}. */
  int busPort() {
    long own = cluster().port.value();
    return (int) (own != 0 ? own : port() + Address.BUS_PORT_OFFSET);
  }

  boolean hasBusPort() {
    return busPort() <= Address.PORT_MAX;
  }

  private static int announcedOr(NumberDirective announced, long otherwise) {
    return (int) (announced.value() != 0 ? announced.value() : otherwise);
  }

  @Override
  public Address announced() {
    boolean tls = config.tls.cluster.value();
    int plain = announcedOr(cluster().announcePort, config.network.port.value());
    int secure = announcedOr(cluster().announceTlsPort, config.tls.port.value());
    String host = cluster().announceIp.value();
    return new Address(
        NodeText.isHost(host) ? host : "",
        tls ? secure : plain,
        tls ? plain : secure,
        announcedOr(cluster().announceBusPort, busPort()));
  }
}
