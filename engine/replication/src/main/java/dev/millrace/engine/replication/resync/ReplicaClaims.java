package dev.millrace.engine.replication.resync;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.retention.BaseClaim;
import dev.millrace.aof.retention.Claim;
import dev.millrace.aof.retention.Headroom;
import dev.millrace.engine.persistence.stream.CurrentAof;
import dev.millrace.engine.replication.absent.AbsentReplica;
import dev.millrace.engine.replication.absent.Grace;
import dev.millrace.engine.replication.absent.InheritedReplicas;
import dev.millrace.engine.replication.absent.Outlook;
import dev.millrace.engine.replication.attached.Replica;
import dev.millrace.engine.replication.attached.Replicas;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tells the AOF which offsets to retain for replicas, both connected and in their {@link Grace}
 * period, and for the {@link InheritedReplicas}. Backups and slot imports count as replicas here.
 *
 * <p>Owned by: executor thread.
 */
public final class ReplicaClaims {
  private final Replicas replicas;
  private final CurrentAof aof;
  private final LongSupplier graceMillis;
  private final UnloadedBases bases;
  private final GapReaders gapReaders;

  ReplicaClaims(
      Replicas replicas,
      CurrentAof aof,
      LongSupplier graceMillis,
      UnloadedBases bases,
      GapReaders gapReaders) {
    this.bases = bases;
    this.gapReaders = gapReaders;
    this.replicas = replicas;
    this.aof = aof;
    this.graceMillis = graceMillis;
  }

  /**
   * Reloads the list of base snapshots that were retained for replicas before the restart. Call
   * before the first {@link #update}.
   */
  public void restore(long nowMillis) {
    SegmentedLog open = aof.current();
    if (open != null) {
      bases.restore(open.retention().baseClaims().all(), nowMillis);
    }
  }

  /** Restarts all grace periods. */
  public void restartGraces(long nowMillis) {
    replicas.absent().restartGraces(nowMillis);
    bases.restartGraces(nowMillis);
  }

  /** Updates AOF retention from the replicas' current offsets. */
  public void update(long nowMillis) {
    replicas.absent().endGraces(nowMillis, graceMillis.getAsLong());
    SegmentedLog open = aof.current();
    List<BaseClaim> onBases =
        bases.update(open == null ? List.of() : open.bases(), nowMillis, graceMillis.getAsLong());
    if (open == null) {
      return;
    }
    open.retention().baseClaims().set(onBases);
    List<Claim> claims = new ArrayList<>(gapReaders.claims());
    for (Replica replica : replicas.attached()) {
      AbsentReplica position = replica.position();
      if (position != null) {
        claims.add(Claim.connectedAt(position.neededOffset()));
      } else if (replica.sentOffset() != Long.MAX_VALUE) {
        // The replica has sent no ACK yet, so retain the AOF from the next byte to send. The
        // replica's sender does not protect the AOF from deletion while it reads from the backlog.
        claims.add(Claim.connectedAt(replica.sentOffset()));
      }
    }
    replicas.absent().graces().forEach(grace -> claims.add(grace.claim()));
    claims.addAll(replicas.inherited().claims(nowMillis, graceMillis.getAsLong()));
    open.retention().claim(claims);
    open.retention()
        .absentFrom(
            Stream.concat(replicas.absent().all().stream(), replicas.inherited().kept())
                .filter(each -> each.reported() != Outlook.State.LOST)
                .mapToLong(AbsentReplica::neededOffset)
                .min()
                .orElse(Long.MAX_VALUE));
  }

  /**
   * Returns what is left of a disconnected replica's grace period, both in time and in bytes of new
   * writes. Returns null if the replica has no grace period.
   */
  public @Nullable Headroom graceOf(AbsentReplica replica, long end, long nowMillis) {
    SegmentedLog open = aof.current();
    Grace grace = replicas.absent().graceOf(replica.address());
    if (open == null || grace == null) {
      return null;
    }
    Headroom bytes = open.retention().headroom(grace.claim(), end);
    return bytes == null
        ? null
        : bytes.withTimeLimit(graceMillis.getAsLong(), nowMillis - grace.sinceMillis());
  }
}
