package dev.millrace.engine.admin.info;

import java.util.Map;

/** Supplies server-level values for INFO. Called on the executor thread. */
public interface ServerStatus {
  /** The emulated Redis version. */
  String redisVersion();

  /** The Millrace version. */
  String version();

  /** The process supervisor: systemd, upstart or no. */
  String supervisor();

  /** 40 random hex digits, generated at process startup. */
  String runId();

  /** By the monotonic clock, because Sentinels compare it with the age of a replica's data. */
  long uptimeSeconds();

  /** The listening port. */
  int port();

  /** The system interface the I/O threads use: io_uring, epoll or nio. */
  String transport();

  /** The engine of the TLS port: boringssl, java or none. */
  String tlsEngine();

  /** Why the TLS engine was chosen. */
  String tlsEngineReason();

  /**
   * Returns the number of seconds until each TLS certificate expires, keyed by INFO field name. The
   * map is empty if TLS is not used.
   */
  Map<String, Long> tlsExpiries();

  /**
   * Milliseconds that the current shutdown will still wait for replicas; -1 if not shutting down.
   */
  long shutdownInMillis();

  /** How far the JIT compiler's warm-up is. */
  String warmUpState();

  /** Bytes received from clients. */
  long networkInputBytes();

  /** Bytes sent to clients. */
  long networkOutputBytes();

  /** Number of read events on client connections. */
  long networkReads();

  /** Number of write events on client connections. */
  long networkWrites();

  /** Bytes received from a master. */
  long replicationInputBytes();

  /** Bytes sent to replicas. */
  long replicationOutputBytes();

  /** Number of full syncs served. */
  long fullSyncs();

  /** Number of partial resyncs accepted. */
  long partialSyncs();

  /** Number of partial resyncs refused. */
  long partialSyncsRefused();

  /** Number of snapshots started since startup or CONFIG RESETSTAT. */
  long snapshotsStarted();

  /** How long the executor was blocked while starting the last snapshot, in nanoseconds. */
  long lastSnapshotPauseNanos();

  /** Number of cluster bus connections. */
  default int nodeConnections() {
    return 0;
  }

  /** Memory used by cluster bus connections. */
  default long nodeConnectionBytes() {
    return 0;
  }
}
