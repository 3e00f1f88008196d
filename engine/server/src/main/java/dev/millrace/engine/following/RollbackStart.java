package dev.millrace.engine.following;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ReplicationSettings.DisklessLoad;
import dev.millrace.engine.core.Loading;
import dev.millrace.engine.core.ReplicaCondition;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.persistence.DiskLog;
import dev.millrace.engine.persistence.LogKeeper;
import dev.millrace.engine.replication.Replication;
import org.jspecify.annotations.Nullable;

/**
 * Whether a {@link Rollback} can be, and its beginning.
 *
 * <p>Owned by: executor thread.
 */
final class RollbackStart {
  /**
   * What it starts from.
   *
   * @param log null when there is none to go back in
   * @param refusal why that is so
   * @param history the IDs of the stream
   * @param end where the stream ends
   * @param keys how many keys there are
   * @param usedBytes the memory they take
   * @param policy how entries note their use
   */
  record Terms(
      @Nullable SegmentedLog log,
      String refusal,
      ReplicationHistory history,
      long end,
      long keys,
      long usedBytes,
      EvictionPolicy policy) {}

  private final Config config;
  private final LogKeeper keeper;
  private final DiskLog disk;
  private final Replication replication;
  private final ReplicaCondition condition;
  private final Keyspace keyspace;
  private final CopyTakeover takeover;

  RollbackStart(
      Config config,
      LogKeeper keeper,
      DiskLog disk,
      Replication replication,
      ReplicaCondition condition,
      Keyspace keyspace,
      CopyTakeover takeover) {
    this.config = config;
    this.keeper = keeper;
    this.disk = disk;
    this.replication = replication;
    this.condition = condition;
    this.keyspace = keyspace;
    this.takeover = takeover;
  }

  /** As it is now. */
  Terms terms() {
    String refusal = refusal();
    return new Terms(
        refusal.isEmpty() ? disk.log() : null,
        refusal,
        replication.history(),
        replication.offset(),
        keyspace.size(),
        keyspace.usedBytes(),
        keyspace.evictionPolicy());
  }

  private String refusal() {
    if (!keeper.mayRollBack()) {
      // One for replicas goes with the next start, and what is given up would go with it.
      return "there is no AOF to keep the discarded writes (appendonly is no, or the AOF has failed)";
    }
    if (!condition.matchesHistory()) {
      return "the dataset does not match the AOF";
    }
    return "";
  }

  /**
   * Clients get what the directives say, or the old dataset where there is little to load; false
   * when the link is not ours any more.
   */
  boolean begin(MasterLink from) {
    boolean mayReadOld =
        config.replication.replDisklessLoad.value() == DisklessLoad.SWAPDB
            || !Loading.isSeen(config, disk.bytesToRead(replication.offset()));
    return takeover.beginGoingBack(from, mayReadOld ? Loading.Kind.BESIDE : Loading.Kind.BLOCKING);
  }

  /** Whether nobody else is at work on the log. */
  boolean isLogFree() {
    return takeover.isLogFree();
  }
}
