package dev.millrace.engine.server;

import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.admin.info.ServerStatus;
import dev.millrace.engine.config.RedisVersion;
import dev.millrace.engine.config.Release;
import dev.millrace.engine.persistence.rdb.Snapshots;
import dev.millrace.engine.plugin.Membership;
import dev.millrace.engine.process.Supervision;
import dev.millrace.engine.replication.resync.ReplicaLinks;
import dev.millrace.engine.warmup.WarmUp;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The process and network statistics reported by INFO.
 *
 * <p>Owned by: executor thread.
 */
final class ServerFacts implements ServerStatus {

  private final String runId;
  private final RedisVersion version;
  private final Environment environment;
  private final long startedNanos;
  private final Supervision supervision;
  private final ClientListeners listeners;

  private final ReplicaLinks replication;
  private final Snapshots snapshots;

  private final ServerLifecycle lifecycle;
  private final @Nullable Membership membership;
  private final Supplier<WarmUp.State> warmUp;

  ServerFacts(
      Environment environment,
      RedisVersion version,
      Supervision supervision,
      ClientListeners listeners,
      ReplicaLinks replication,
      Snapshots snapshots,
      ServerLifecycle lifecycle,
      @Nullable Membership membership,
      Supplier<WarmUp.State> warmUp) {
    this.runId = ReplicationId.random(environment.newRandom()).toString();
    this.version = version;
    this.environment = environment;
    this.startedNanos = environment.nanoTime();
    this.supervision = supervision;
    this.listeners = listeners;

    this.replication = replication;
    this.snapshots = snapshots;

    this.lifecycle = lifecycle;
    this.membership = membership;
    this.warmUp = warmUp;
  }

  @Override
  public String redisVersion() {
    return version.text();
  }

  @Override
  public String version() {
    return Release.MILLRACE;
  }

  @Override
  public String supervisor() {
    return supervision.name();
  }

  @Override
  public String runId() {
    return runId;
  }

  @Override
  public long uptimeSeconds() {
    return TimeUnit.NANOSECONDS.toSeconds(environment.nanoTime() - startedNanos);
  }

  @Override
  public int port() {
    return listeners.port();
  }

  @Override
  public String tlsEngine() {
    return listeners.tls().engineName();
  }

  @Override
  public String tlsEngineReason() {
    return listeners.tls().engineReason();
  }

  @Override
  public Map<String, Long> tlsExpiries() {
    return listeners.tls().expiries();
  }

  @Override
  public String warmUpState() {
    return warmUp.get().name().toLowerCase(Locale.ROOT);
  }

  @Override
  public String transport() {
    return listeners.network().transportName();
  }

  @Override
  public long shutdownInMillis() {
    return lifecycle.remainingMillis();
  }

  @Override
  public int nodeConnections() {
    return membership == null ? 0 : membership.connections();
  }

  @Override
  public long nodeConnectionBytes() {
    return membership == null ? 0 : membership.connectionBytes();
  }

  @Override
  public long networkReads() {
    return listeners.network().traffic().reads();
  }

  @Override
  public long networkWrites() {
    return listeners.network().traffic().writes();
  }

  @Override
  public long networkInputBytes() {
    return listeners.network().traffic().bytesRead() + replicationInputBytes();
  }

  @Override
  public long networkOutputBytes() {
    return listeners.network().traffic().bytesWritten() + replication.counters().sendfileBytes();
  }

  @Override
  public long replicationInputBytes() {
    return replication.counters().receivedBytes();
  }

  @Override
  public long replicationOutputBytes() {
    return replication.counters().outputBytes();
  }

  @Override
  public long fullSyncs() {
    return replication.fullSyncCount();
  }

  @Override
  public long partialSyncs() {
    return replication.partialOkCount();
  }

  @Override
  public long partialSyncsRefused() {
    return replication.partialErrorCount();
  }

  @Override
  public long snapshotsStarted() {
    return snapshots.startCount();
  }

  @Override
  public long lastSnapshotPauseNanos() {
    return snapshots.lastStartPauseNanos();
  }
}
