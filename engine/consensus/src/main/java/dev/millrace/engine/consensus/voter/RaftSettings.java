package dev.millrace.engine.consensus.voter;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.net.TlsMaterial;
import dev.millrace.engine.plugin.PluginContext;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.client.RaftClientConfigKeys;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptor;
import org.apache.ratis.thirdparty.io.grpc.InternalConfigurator;
import org.apache.ratis.thirdparty.io.grpc.InternalConfiguratorRegistry;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannelBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslProvider;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/** Ratis's configuration: timeouts, storage, and the Raft port with its password and TLS. */
final class RaftSettings {
  /**
   * The minimum Raft election timeout. It is short because, if the Raft leader and a data leader
   * fail together, the data failover must wait for the Raft election.
   */
  static final int ELECTION_MILLIS_MIN = 500;

  static final int ELECTION_MILLIS_MAX = 900;

  /**
   * How long a Raft leader that lost its quorum waits before running again. Ratis's default of 10 s
   * would delay a failover.
   */
  private static final int STEP_DOWN_MILLIS = 2000;

  private static final int SNAPSHOT_INTERVAL_ENTRIES = 1000;

  /** The interceptors for the outgoing calls of this process's voter. */
  private static final AtomicReference<List<ClientInterceptor>> OUTGOING = new AtomicReference<>();

  private final RaftProperties properties = new RaftProperties();
  private final Parameters parameters = new Parameters();

  RaftSettings(
      PluginContext server,
      List<InetAddress> addresses,
      int port,
      RaftPortGuard guard,
      DeploymentGuard deployment) {
    Config config = server.config();
    GrpcLog.install();
    Path directory = config.persistence.directory();
    setTimeouts();
    setStorage(storageIn(directory));
    VoteSync votes = new VoteSync(stateIn(directory).resolve("current"));
    GrpcConfigKeys.Server.setHost(properties, addresses.getFirst().getHostAddress());
    GrpcConfigKeys.Server.setPort(properties, port);
    GrpcConfigKeys.Server.setServicesCustomizer(
        parameters,
        (grpc, _) -> {
          for (InetAddress further : addresses.subList(1, addresses.size())) {
            grpc.addListenAddress(new InetSocketAddress(further, port));
          }
          // The interceptor added last runs first.
          return grpc.intercept(votes).intercept(deployment).intercept(guard);
        });
    interceptOutgoingCalls(List.of(votes, deployment, guard));
    if (config.tls.replication.value()) {
      GrpcConfigKeys.TLS.setConf(parameters, tlsOf(server.tls().get()));
    }
  }

  /**
   * Installs interceptors for outgoing calls. Ratis has no API for that, so this uses a
   * process-wide gRPC hook. The hook can be set only once, and must be set before the first channel
   * is built.
   */
  private static void interceptOutgoingCalls(List<ClientInterceptor> guards) {
    if (OUTGOING.getAndSet(guards) == null) {
      InternalConfiguratorRegistry.setConfigurators(
          List.of(
              new InternalConfigurator() {
                @Override
                public void configureChannelBuilder(ManagedChannelBuilder<?> channel) {
                  channel.intercept(OUTGOING.get());
                }
              }));
    }
  }

  /** Where Ratis keeps its state in a voter's directory. */
  static Path stateIn(Path directory) {
    return storageIn(directory).resolve(RaftPeers.GROUP.getUuid().toString());
  }

  private static Path storageIn(Path directory) {
    return directory.resolve("votes");
  }

  private void setTimeouts() {
    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, millis(ELECTION_MILLIS_MIN));
    RaftServerConfigKeys.Rpc.setTimeoutMax(properties, millis(ELECTION_MILLIS_MAX));
    RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(
        properties, millis(STEP_DOWN_MILLIS));
    // Shorten Ratis's retry backoff of up to 5 s, so that a returning voter catches up sooner.
    RaftServerConfigKeys.Log.Appender.setRetryPolicy(properties, "1ms,10, 500ms,2000000000");
    // Stop Ratis from shutting down after a 60 s process pause. Raft is safe after any pause.
    RaftServerConfigKeys.setCloseThreshold(properties, TimeDuration.valueOf(3650, TimeUnit.DAYS));
  }

  private void setStorage(Path storage) {
    RaftServerConfigKeys.setStorageDir(properties, List.of(storage.toFile()));
    RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(properties, true);
    RaftServerConfigKeys.Snapshot.setAutoTriggerThreshold(properties, SNAPSHOT_INTERVAL_ENTRIES);
    RaftServerConfigKeys.Snapshot.setRetentionFileNum(properties, 2);
    RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(properties, true);
    RaftServerConfigKeys.Log.setSegmentSizeMax(properties, SizeInBytes.valueOf("1MB"));
    RaftServerConfigKeys.Log.setPreallocatedSize(properties, SizeInBytes.valueOf("64KB"));
  }

  /** Uses the JDK's TLS engine, because gRPC's BoringSSL cannot restrict TLS 1.3 cipher suites. */
  private static GrpcTlsConfig tlsOf(TlsMaterial tls) {
    return GrpcTlsConfig.newBuilder()
        .setSslProvider(SslProvider.JDK)
        .setKeyManager(tls.identity())
        .setTrustManager(tls.trust())
        .setProtocols(tls.protocols())
        .setCipherSuites(tls.ciphers())
        .setMutualTls(true)
        .build();
  }

  static TimeDuration millis(int count) {
    return TimeDuration.valueOf(count, TimeUnit.MILLISECONDS);
  }

  RaftServer.Builder server() {
    return RaftServer.newBuilder().setProperties(properties).setParameters(parameters);
  }

  RaftClient.Builder client(int requestMillis) {
    RaftProperties clientProperties = new RaftProperties(properties);
    RaftClientConfigKeys.Rpc.setRequestTimeout(clientProperties, millis(requestMillis));
    return RaftClient.newBuilder().setProperties(clientProperties).setParameters(parameters);
  }
}
