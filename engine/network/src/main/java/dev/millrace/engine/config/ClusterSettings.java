package dev.millrace.engine.config;

import static dev.millrace.engine.config.Declarations.INT_MAX;
import static dev.millrace.engine.config.Declarations.LONG_MAX;
import static dev.millrace.engine.config.Declarations.Trait.IMMUTABLE;

import io.netty.util.NetUtil;
import java.util.List;

/** Redis Cluster directives. */
public final class ClusterSettings {
  private static final int HOSTNAME_CHARS_MAX = 256;

  /** The kind of address sent to clients in redirects. */
  public enum EndpointType {
    IP,
    HOSTNAME,
    UNKNOWN_ENDPOINT
  }

  public final BooleanDirective enabled;
  public final TextDirective configFile;
  public final NumberDirective port;
  public final NumberDirective nodeTimeout;
  public final NumberDirective blacklistTtl;
  public final NumberDirective migrationBarrier;
  public final NumberDirective replicaValidityFactor;
  public final BooleanDirective replicaNoFailover;
  public final BooleanDirective requireFullCoverage;
  public final BooleanDirective busPortProtectedMode;
  public final BooleanDirective allowReplicaMigration;
  public final BooleanDirective allowReadsWhenDown;
  public final BooleanDirective allowPubsubshardWhenDown;
  public final NumberDirective linkSendbufLimit;
  public final TextDirective announceIp;
  public final TextDirective announceHostname;
  public final TextDirective announceHumanNodename;
  public final TextDirective announceClientIpv4;
  public final TextDirective announceClientIpv6;
  public final NumberDirective announceClientPort;
  public final NumberDirective announceClientTlsPort;
  public final NumberDirective announcePort;
  public final NumberDirective announceTlsPort;
  public final NumberDirective announceBusPort;
  public final ChoiceDirective<EndpointType> preferredEndpointType;

  ClusterSettings(Declarations declare) {
    enabled = declare.bool("cluster-enabled", false, IMMUTABLE);
    configFile = declare.text("cluster-config-file", "nodes.conf", IMMUTABLE);
    port = declare.integer("cluster-port", 0, 0, 65535, IMMUTABLE);
    nodeTimeout = declare.integer("cluster-node-timeout", 15000, 0, LONG_MAX);
    blacklistTtl = declare.integer("cluster-blacklist-ttl", 60, 0, INT_MAX);
    // valkey-cli reads this directive before it migrates keys.
    NumberDirective _ = declare.integer("cluster-databases", 1, 1, 1);
    migrationBarrier = declare.integer("cluster-migration-barrier", 1, 0, INT_MAX);
    replicaValidityFactor =
        declare.integer(
            "cluster-replica-validity-factor|cluster-slave-validity-factor", 10, 0, INT_MAX);
    replicaNoFailover =
        declare.bool("cluster-replica-no-failover|cluster-slave-no-failover", false);
    requireFullCoverage = declare.bool("cluster-require-full-coverage", true);
    allowReplicaMigration = declare.bool("cluster-allow-replica-migration", true);
    allowReadsWhenDown = declare.bool("cluster-allow-reads-when-down", false);
    allowPubsubshardWhenDown = declare.bool("cluster-allow-pubsubshard-when-down", true);
    linkSendbufLimit =
        declare.number(
            "cluster-link-sendbuf-limit", NumberDirective.Form.UNSIGNED_MEMORY, 0, 0, -1L);
    announceIp = declare.text("cluster-announce-ip", "");
    announceHostname = declare.text("cluster-announce-hostname", "", ClusterSettings::hostname);
    announceHumanNodename =
        declare.text("cluster-announce-human-nodename", "", ClusterSettings::nodename);
    announceClientIpv4 = declare.text("cluster-announce-client-ipv4", "", ClusterSettings::ipv4);
    announceClientIpv6 = declare.text("cluster-announce-client-ipv6", "", ClusterSettings::ipv6);
    announceClientPort = declare.integer("cluster-announce-client-port", 0, 0, 65535);
    announceClientTlsPort = declare.integer("cluster-announce-client-tls-port", 0, 0, 65535);
    busPortProtectedMode = declare.bool("cluster-bus-port-protected-mode", false);
    announcePort = declare.integer("cluster-announce-port", 0, 0, 65535);
    announceTlsPort = declare.integer("cluster-announce-tls-port", 0, 0, 65535);
    announceBusPort = declare.integer("cluster-announce-bus-port", 0, 0, 65535);
    preferredEndpointType = declare.choice("cluster-preferred-endpoint-type", EndpointType.IP);
  }

  /** The directives whose values are announced to other nodes. */
  public List<Directive> announced() {
    return List.of(
        announceIp,
        announceHostname,
        announceHumanNodename,
        announceClientIpv4,
        announceClientIpv6,
        announceClientPort,
        announceClientTlsPort,
        announcePort,
        announceTlsPort,
        announceBusPort,
        replicaNoFailover);
  }

  private static String nodename(String text) throws ConfigException {
    if (text.length() >= HOSTNAME_CHARS_MAX
        || !text.chars().allMatch(c -> c > ' ' && c != ',' && c != '=')) {
      throw new ConfigException("Announced human node name contained invalid character");
    }
    return text;
  }

  private static String ipv4(String text) throws ConfigException {
    if (!text.isEmpty() && !NetUtil.isValidIpV4Address(text)) {
      throw new ConfigException("Invalid IPv4 address");
    }
    return text;
  }

  private static String ipv6(String text) throws ConfigException {
    if (!text.isEmpty() && !NetUtil.isValidIpV6Address(text)) {
      throw new ConfigException("Invalid IPv6 address");
    }
    return text;
  }

  private static String hostname(String text) throws ConfigException {
    if (text.length() >= HOSTNAME_CHARS_MAX) {
      throw new ConfigException("Hostnames must be less than 256 characters");
    }
    boolean plain =
        text.chars()
            .allMatch(c -> c < 128 && (Character.isLetterOrDigit(c) || c == '-' || c == '.'));
    if (!plain) {
      throw new ConfigException(
          "Hostnames may only contain alphanumeric characters, hyphens or dots");
    }
    return text;
  }
}
