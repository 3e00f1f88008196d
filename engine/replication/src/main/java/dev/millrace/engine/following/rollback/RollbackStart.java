package dev.millrace.engine.following.rollback;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ReplicationSettings.DisklessLoad;
import dev.millrace.engine.core.Loading;
import dev.millrace.engine.core.ReplicaCondition;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.following.sync.LiveDataset;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.persistence.lifecycle.AofLifeCycle;
import dev.millrace.engine.persistence.stream.CurrentAof;
import dev.millrace.engine.replication.resync.ReplicaLinks;
import org.jspecify.annotations.Nullable;

/**
 * Checks the preconditions of a {@link Rollback} and starts it.
 *
 * <p>Owned by: executor thread.
 */
public final class RollbackStart {
  /**
   * The server state at the start of a rollback.
   *
   * @param log the AOF, or null if a rollback is not possible
   * @param refusal the reason if it is not possible
   * @param history the replication IDs
   * @param end the current replication offset
   * @param keys current number of keys
   * @param usedBytes memory used by those keys
   * @param policy the eviction policy, which determines how entries track access
   */
  record State(
      @Nullable SegmentedLog log,
      String refusal,
      ReplicationHistory history,
      long end,
      long keys,
      long usedBytes,
      EvictionPolicy policy) {}

  private final Config config;
  private final AofLifeCycle lifeCycle;
  private final CurrentAof aof;
  private final ReplicaLinks replication;
  private final ReplicaCondition condition;
  private final Keyspace keyspace;
  private final LiveDataset liveDataset;

  public RollbackStart(
      Config config,
      AofLifeCycle lifeCycle,
      CurrentAof aof,
      ReplicaLinks replication,
      ReplicaCondition condition,
      Keyspace keyspace,
      LiveDataset liveDataset) {
    this.config = config;
    this.lifeCycle = lifeCycle;
    this.aof = aof;
    this.replication = replication;
    this.condition = condition;
    this.keyspace = keyspace;
    this.liveDataset = liveDataset;
  }

  State captureState() {
    String refusal = refusal();
    return new State(
        refusal.isEmpty() ? aof.current() : null,
        refusal,
        replication.history(),
        replication.offset(),
        keyspace.size(),
        keyspace.usedBytes(),
        keyspace.evictionPolicy());
  }

  private String refusal() {
    if (!lifeCycle.mayRollBack()) {
      // A rollback must keep a copy of the writes that it discards, and stores it with the AOF.
      // With "appendonly no", that copy would be lost. The server then has at most a temporary AOF
      // for its replicas, which the next startup deletes.
      return "there is no AOF to keep the discarded writes (appendonly is no, or the AOF has failed)";
    }
    if (!condition.matchesHistory()) {
      return "the dataset does not match the AOF";
    }
    return "";
  }

  /**
   * Enters the loading state. Clients can still read the old dataset if {@code repl-diskless-load}
   * is {@code swapdb}, or if there is little data to load. Returns false if the link is no longer
   * current.
   */
  boolean begin(MasterLink from) {
    boolean mayReadOld =
        config.replication.replDisklessLoad.value() == DisklessLoad.SWAPDB
            || !Loading.isVisibleToClients(config, aof.bytesToRead(replication.offset()));
    return liveDataset.beginRollback(
        from, mayReadOld ? Loading.Kind.BESIDE : Loading.Kind.BLOCKING);
  }

  /** Whether the AOF is idle, apart from the journal thread that writes it. */
  boolean isLogFree() {
    return liveDataset.isLogFree();
  }
}
