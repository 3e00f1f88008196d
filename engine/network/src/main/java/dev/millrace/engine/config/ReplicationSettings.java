package dev.millrace.engine.config;

import static dev.millrace.engine.config.Declarations.INT_MAX;
import static dev.millrace.engine.config.Declarations.LONG_MAX;
import static dev.millrace.engine.config.Declarations.MEGA;
import static dev.millrace.engine.config.Declarations.Trait.FIXED_WHILE_LOADING;
import static dev.millrace.engine.config.Declarations.Trait.IMMUTABLE;
import static dev.millrace.engine.config.Declarations.Trait.MANY_ARGUMENTS;
import static dev.millrace.engine.config.Declarations.Trait.SENSITIVE;

/** Directives about replication, for a master and for a replica. */
public final class ReplicationSettings {
  /** The values of {@code repl-diskless-load}. */
  public enum DisklessLoad {
    DISABLED,
    ON_EMPTY_DB,
    SWAPDB
  }

  /**
   * The values of {@code repl-compression}. {@code yes} means zstd, Millrace's only codec; in
   * Valkey it means LZ4.
   */
  public enum Compression {
    /** Asks for no compression, but compresses for a Millrace peer that asks. */
    AUTO,
    NO,
    YES,
    ZSTD
  }

  /** The values of {@code repl-skip-replay}. */
  public enum SkipReplay {
    NO,
    AUTO,
    ALWAYS
  }

  /** What happens when a command from the master fails. */
  public enum PropagationErrorBehavior {
    IGNORE,
    PANIC,
    PANIC_ON_REPLICAS
  }

  public final ValueDirective<ReplicaOf> replicaof;
  public final TextDirective masteruser;
  public final TextDirective masterauth;
  public final BooleanDirective replicaReadOnly;
  public final BooleanDirective replicaServeStaleData;

  /**
   * Millrace only: a replica counts as stale once it lags by more than this many seconds. With 0,
   * staleness depends only on the state of the master link.
   */
  public final NumberDirective replicaMaxStaleness;

  /**
   * Millrace only: how many dataset backups a replica keeps. A replica backs up its dataset before
   * a full sync from a master that is not known to have all of its writes.
   */
  public final NumberDirective replKeepReplacedDatasets;

  public final NumberDirective replicaPriority;
  public final TextDirective replicaAnnounceIp;
  public final NumberDirective replicaAnnouncePort;
  public final BooleanDirective replicaAnnounced;
  public final BooleanDirective replicaLazyFlush;
  public final BooleanDirective replicaIgnoreMaxmemory;
  public final BooleanDirective replicaIgnoreDiskWriteErrors;
  public final NumberDirective replBacklogSize;

  /** Accepted but ignored: the backlog continues on disk and has no TTL. */
  public final NumberDirective replBacklogTtl;

  /**
   * Millrace only: limits how much data a partial resync may send from the AOF. The limit is a
   * percentage of the size of the newest base snapshot; 0 means no limit. A replica that has missed
   * more than that gets a full sync.
   */
  public final NumberDirective replLogMaxGapPercent;

  /**
   * Millrace only: whether a stock Sentinel or a cluster may promote this master's stock replicas.
   * If so, a stale one gets a full sync instead of a partial resync from the AOF.
   */
  public final BooleanDirective replStockReplicasPromotable;

  /**
   * Millrace only: combined rate limit for file transfers to replicas, in bytes per second; 0 for
   * no limit.
   */
  public final NumberDirective replTransferMaxRate;

  /**
   * Millrace only: whether a replica starts empty instead of loading its master's dataset. Meant
   * for replicas used as caches.
   */
  public final BooleanDirective replSyncLess;

  /**
   * Seconds by which a replica delays applying commands; 0 for no delay. The commands are still
   * written to its AOF immediately.
   */
  public final NumberDirective replApplyDelay;

  /** A delayed replica does not apply commands that end after this offset; -1 for no limit. */
  public final NumberDirective replApplyUntil;

  /**
   * Compresses a replication link if, at connect time, the replica asks and the master agrees. The
   * directive comes from Valkey 9.2.
   */
  public final ChoiceDirective<Compression> replCompression;

  public final NumberDirective replPingReplicaPeriod;
  public final NumberDirective replTimeout;
  public final BooleanDirective replDisableTcpNodelay;
  public final BooleanDirective replDisklessSync;
  public final NumberDirective replDisklessSyncDelay;
  public final NumberDirective replDisklessSyncMaxReplicas;

  /**
   * Transfers a full sync's RDB and the replication stream in parallel on two connections (Redis
   * 8.0).
   */
  public final BooleanDirective replRdbChannel;

  /** Maximum bytes of the replication stream buffered on disk while a full sync is loading. */
  public final NumberDirective replicaFullSyncBufferLimit;

  public final ChoiceDirective<DisklessLoad> replDisklessLoad;
  public final ChoiceDirective<SkipReplay> replSkipReplay;
  public final NumberDirective minReplicasToWrite;
  public final NumberDirective minReplicasMaxLag;
  public final ChoiceDirective<PropagationErrorBehavior> propagationErrorBehavior;

  ReplicationSettings(Declarations declare) {
    replicaof =
        declare.value(
            "replicaof|slaveof",
            new ReplicaOf.Format(),
            ReplicaOf.NO_ONE,
            IMMUTABLE,
            MANY_ARGUMENTS);
    masteruser = declare.text("masteruser", "", SENSITIVE);
    masterauth = declare.text("masterauth", "", SENSITIVE);
    replicaReadOnly = declare.bool("replica-read-only|slave-read-only", true);
    replicaServeStaleData = declare.bool("replica-serve-stale-data|slave-serve-stale-data", true);
    replicaMaxStaleness = declare.integer("replica-max-staleness", 10, 0, INT_MAX);
    replKeepReplacedDatasets = declare.integer("repl-keep-replaced-datasets", 3, 0, INT_MAX);
    replicaPriority = declare.integer("replica-priority|slave-priority", 100, 0, INT_MAX);
    replicaAnnounceIp = declare.text("replica-announce-ip|slave-announce-ip", "");
    replicaAnnouncePort = declare.integer("replica-announce-port|slave-announce-port", 0, 0, 65535);
    replicaAnnounced = declare.bool("replica-announced", true);
    replicaLazyFlush = declare.bool("replica-lazy-flush|slave-lazy-flush", false);
    replicaIgnoreMaxmemory = declare.bool("replica-ignore-maxmemory|slave-ignore-maxmemory", true);
    replicaIgnoreDiskWriteErrors = declare.bool("replica-ignore-disk-write-errors", false);
    replBacklogSize =
        declare.memory("repl-backlog-size", MEGA, 1, LONG_MAX).clampedTo(16 * 1024, LONG_MAX);
    replLogMaxGapPercent = declare.integer("repl-log-max-gap-percent", 0, 0, INT_MAX);
    replStockReplicasPromotable = declare.bool("repl-stock-replicas-promotable", true);
    replTransferMaxRate = declare.memory("repl-transfer-max-rate", 0, 0, LONG_MAX);
    replCompression = declare.choice("repl-compression", Compression.AUTO);
    replSyncLess = declare.bool("repl-sync-less", false);
    replSkipReplay = declare.choice("repl-skip-replay", SkipReplay.AUTO);
    replApplyDelay = declare.integer("repl-apply-delay", 0, 0, INT_MAX);
    replApplyUntil = declare.integer("repl-apply-until", -1, -1, LONG_MAX);
    replBacklogTtl = declare.integer("repl-backlog-ttl", 3600, 0, LONG_MAX);
    replPingReplicaPeriod =
        declare.integer("repl-ping-replica-period|repl-ping-slave-period", 10, 1, INT_MAX);
    replTimeout = declare.integer("repl-timeout", 60, 1, INT_MAX);
    replDisableTcpNodelay = declare.bool("repl-disable-tcp-nodelay", false);
    replDisklessSync = declare.bool("repl-diskless-sync", true);
    replDisklessSyncDelay = declare.integer("repl-diskless-sync-delay", 5, 0, INT_MAX);
    replDisklessSyncMaxReplicas = declare.integer("repl-diskless-sync-max-replicas", 0, 0, INT_MAX);
    replRdbChannel = declare.bool("repl-rdb-channel", true);
    replicaFullSyncBufferLimit =
        declare.memory("replica-full-sync-buffer-limit", 1024 * MEGA, MEGA, LONG_MAX);
    replDisklessLoad =
        declare.choice("repl-diskless-load", DisklessLoad.SWAPDB, FIXED_WHILE_LOADING);
    minReplicasToWrite =
        declare.integer("min-replicas-to-write|min-slaves-to-write", 0, 0, INT_MAX);
    minReplicasMaxLag = declare.integer("min-replicas-max-lag|min-slaves-max-lag", 10, 0, INT_MAX);
    propagationErrorBehavior =
        declare.choice("propagation-error-behavior", PropagationErrorBehavior.IGNORE);
  }

  /** Whether this server asks its master for zstd on a new link. Any thread. */
  public boolean asksForCompression() {
    return compressesFor(false);
  }

  /** Whether this server uses zstd on a new link to a peer that asks for it. Any thread. */
  public boolean compressesFor(boolean isMillrace) {
    return switch (replCompression.value()) {
      case AUTO -> isMillrace;
      case NO -> false;
      case YES, ZSTD -> true;
    };
  }
}
