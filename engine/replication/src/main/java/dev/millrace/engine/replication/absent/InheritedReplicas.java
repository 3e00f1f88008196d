package dev.millrace.engine.replication.absent;

import dev.millrace.aof.resync.ResyncSources;
import dev.millrace.aof.retention.Claim;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.replication.absent.KnownReplica.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a replica knows of its master's other replicas. It retains the AOF for them, and a promotion
 * turns them into its own {@link AbsentReplicas}.
 *
 * <p>The list only travels from a master to its replicas, and replaces the earlier one. So a node
 * that returns cannot bring back a forgotten replica.
 *
 * <p>Owned by: executor thread.
 */
public final class InheritedReplicas {
  private static final Logger LOG = LoggerFactory.getLogger(InheritedReplicas.class);

  /** For so long after the last list, its connected replicas are taken to be still connected. */
  private static final long CONNECTED_MILLIS = 10_000;

  private enum Source {
    /** This server is the master, or was until it got a master that it has not reached yet. */
    OWN,
    /** The list is from before the present link, or is no longer renewed. */
    EARLIER,
    MASTER,
    /** The master sends no list. */
    NONE
  }

  private final AbsentReplicas absent;

  private List<KnownReplica> entries = List.of();
  private Source source = Source.EARLIER;
  private long learnedMillis;
  private boolean keepsSegments = true;

  public InheritedReplicas(AbsentReplicas absent) {
    this.absent = absent;
  }

  public List<KnownReplica> all() {
    return entries;
  }

  /** Sets whether the AOF is retained for the list, which is useless without a promotion. */
  public void keepSegments(boolean mayBePromoted) {
    keepsSegments = mayBePromoted;
  }

  /** Whether the {@link AbsentReplicas} are those of a master. */
  public boolean isOwnList() {
    return source == Source.OWN;
  }

  /** Takes the list from before a start, which begins the grace periods again. */
  public void restore(ReplicasFile.Content saved, long end, long nowMillis) {
    source = saved.wasMaster() ? Source.OWN : Source.EARLIER;
    learnedMillis = nowMillis;
    entries =
        saved.inherited().stream()
            .map(each ->
                each.status() == Status.ABSENT
                    ? new KnownReplica(
                        Status.ABSENT, each.position(), Grace.of(each.position(), end, nowMillis))
                    : each)
            .toList();
  }

  /**
   * Called when a link to a master comes up. The list serves until that master has sent its own,
   * and so does that of a former master.
   */
  public void linked() {
    if (source == Source.OWN) {
      entries = absent.asKnown();
      absent.forgetAll();
    }
    source = Source.EARLIER;
  }

  /**
   * Takes the master's {@link ReplicaList}.
   *
   * @param list null if the master is a stock or older server, or refuses to send it
   */
  public void learn(@Nullable String list, String masterHost, long nowMillis) {
    entries = List.of();
    source = Source.NONE;
    if (list == null) {
      return;
    }
    try {
      entries = ReplicaList.parse(list, masterHost, nowMillis);
    } catch (IllegalArgumentException e) {
      LOG.debug("Ignoring the master's list of replicas: {}", e.toString());
      return;
    }
    source = Source.MASTER;
    learnedMillis = nowMillis;
    // A replica that once followed this server has moved to the master, which now answers for it.
    entries.forEach(each -> absent.unlist(each.address()));
  }

  /** Called when the master is alive, but its list cannot be had. The last one stays in force. */
  public void outdated() {
    source = source == Source.MASTER ? Source.EARLIER : source;
  }

  /** Lists every entry as absent, because this server is now the master. Renews no grace period. */
  public void takeOver(ReplicationHistory history, long end, long nowMillis) {
    for (KnownReplica each : entries) {
      AbsentReplica position = each.position();
      long shared = Math.min(end, history.validUpTo(position.id()));
      if (shared >= 0
          && (each.status() == Status.MASTER || (each.rollsBack() && position.offset() > shared))) {
        position = position.withOffset(shared);
      }
      if (position.isServer() && (each.status() != Status.CURRENT || absent.hasAmpleRoom())) {
        absent.add(position);
        Grace grace =
            each.status() == Status.ABSENT ? each.grace() : Grace.of(position, end, nowMillis);
        if (grace != null) {
          absent.grant(grace);
        }
      }
    }
    entries = List.of();
    source = Source.OWN;
  }

  /** The parts of the AOF that the master retains for these replicas, within this grace period. */
  public List<Claim> claims(long nowMillis, long graceMillis) {
    List<Claim> claims = new ArrayList<>();
    for (KnownReplica each : keepsSegments ? entries : List.<KnownReplica>of()) {
      Claim claim = claimOf(each, nowMillis, graceMillis);
      if (claim != null) {
        claims.add(claim);
      }
    }
    return claims;
  }

  /** The absent replicas for which segments are kept, also after their grace period. */
  public Stream<AbsentReplica> kept() {
    return entries.stream()
        .filter(each -> keepsSegments && each.status() == Status.ABSENT)
        .map(KnownReplica::position);
  }

  private @Nullable Claim claimOf(KnownReplica replica, long nowMillis, long graceMillis) {
    if (replica.status() == Status.ABSENT) {
      Grace grace = replica.grace();
      return grace == null || grace.isOver(nowMillis, graceMillis) ? null : grace.claim();
    }
    return replica.status() == Status.MASTER
            || nowMillis - learnedMillis - CONNECTED_MILLIS >= graceMillis
        ? null
        : Claim.connectedAt(replica.position().neededOffset());
  }

  public Coverage coverage(ResyncSources own, boolean keepsHistory) {
    return source == Source.MASTER ? Coverage.of(entries, own, keepsHistory) : Coverage.UNKNOWN;
  }

  /** Removes entries until the master's next list. */
  public void forget(Predicate<ReplicaOf> which) {
    entries = entries.stream().filter(each -> !which.test(each.address())).toList();
  }
}
