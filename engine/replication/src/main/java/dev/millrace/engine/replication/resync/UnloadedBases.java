package dev.millrace.engine.replication.resync;

import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.resync.BasePart;
import dev.millrace.aof.retention.BaseClaim;
import dev.millrace.aof.retention.Claim;
import dev.millrace.engine.replication.attached.Replica;
import dev.millrace.engine.replication.attached.Replicas;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongSupplier;

/**
 * Tracks the base snapshots that replicas have begun to receive but have not loaded yet. Each
 * snapshot is retained while its replica is connected, and for {@code aof-retention-grace} after a
 * disconnect.
 *
 * <p>Owned by: executor thread.
 */
final class UnloadedBases {
  /**
   * When a replica disconnects during a full sync, its snapshot is retained for a grace period.
   * This limits the number of such periods (law L7). At the limit, the oldest one ends early.
   */
  private static final int GRACES_MAX = 64;

  private record BaseGrace(BaseClaim claim, long sinceMillis) {}

  private final Replicas replicas;
  private final LongSupplier streamEnd;
  private final Map<Replica, Long> offsetsBeingSent = new LinkedHashMap<>();
  private final List<BaseGrace> graces = new ArrayList<>();

  UnloadedBases(Replicas replicas, LongSupplier streamEnd) {
    this.replicas = replicas;
    this.streamEnd = streamEnd;
  }

  /**
   * Identifies a replica by the hash of its address. At worst, a collision makes one replica
   * download a new snapshot.
   */
  private static int holder(Replica replica) {
    return replica.announced().text().hashCode();
  }

  /**
   * Called after a restart, with the snapshots of unfinished full syncs. Retains each snapshot for
   * a grace period, so that its replica can reconnect and resume.
   */
  void restore(List<BaseClaim> saved, long nowMillis) {
    saved.forEach(claim -> grant(claim.holder(), claim.offset(), nowMillis));
  }

  /**
   * Restarts all grace periods after loading, because no replica can reconnect while the dataset
   * loads.
   */
  void restartGraces(long nowMillis) {
    graces.replaceAll(grace -> new BaseGrace(grace.claim(), nowMillis));
  }

  /**
   * Retains the snapshot at this offset while it is sent to the replica. If another snapshot was
   * retained for that replica, it is released.
   */
  void announced(Replica replica, long offset) {
    BasePart held = replica.options().partialBase();
    endGrace(replica, held == null ? offset : held.base().offset());
    offsetsBeingSent.put(replica, offset);
  }

  /**
   * Called when a replica has the dataset at this offset or later. The replica no longer needs its
   * full sync snapshot, so this method stops retaining the snapshot.
   */
  void loaded(Replica replica, long offset) {
    offsetsBeingSent.remove(replica);
    endGrace(replica, offset);
  }

  /**
   * Stops retaining a snapshot that was kept for a disconnected replica.
   *
   * <p>A replica is identified by its address. For a backup client, the snapshot's offset must
   * match too. Backup clients announce no port, so two on the same host share an address.
   */
  private void endGrace(Replica replica, long offset) {
    int holder = holder(replica);
    graces.removeIf(grace ->
        grace.claim().holder() == holder
            && (replica.isServer() || grace.claim().offset() == offset));
  }

  private void grant(int holder, long offset, long nowMillis) {
    if (graces.size() == GRACES_MAX) {
      graces.removeFirst();
    }
    Claim stream = new Claim(offset, streamEnd.getAsLong());
    graces.add(new BaseGrace(new BaseClaim(holder, stream), nowMillis));
  }

  /**
   * Starts and expires grace periods. Returns a {@link BaseClaim} for each existing snapshot that
   * must be retained.
   */
  List<BaseClaim> update(List<BaseInfo> bases, long nowMillis, long graceMillis) {
    List<BaseClaim> claims = new ArrayList<>();
    for (Replica replica : List.copyOf(offsetsBeingSent.keySet())) {
      long offset = Objects.requireNonNull(offsetsBeingSent.get(replica));
      if (replicas.attached().contains(replica) || replicas.channels().contains(replica)) {
        claims.add(new BaseClaim(holder(replica), Claim.connectedAt(offset)));
        continue;
      }
      offsetsBeingSent.remove(replica);
      boolean hasReturned = replica.isServer() && replicas.at(replica.announced()) != null;
      if (!hasReturned) {
        grant(holder(replica), offset, nowMillis);
      }
    }
    graces.removeIf(grace -> nowMillis - grace.sinceMillis() >= graceMillis);
    graces.forEach(grace -> claims.add(grace.claim()));
    claims.removeIf(claim -> bases.stream().noneMatch(base -> base.offset() == claim.offset()));
    return claims;
  }
}
