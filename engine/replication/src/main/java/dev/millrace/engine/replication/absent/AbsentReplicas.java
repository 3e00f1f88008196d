package dev.millrace.engine.replication.absent;

import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.config.ReplicaOf;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The list of disconnected replicas, with at most one entry per address. The AOF is retained for a
 * replica only during its {@link Grace} period, not indefinitely as with a PostgreSQL replication
 * slot.
 *
 * <p>Owned by: executor thread.
 */
public final class AbsentReplicas {
  /**
   * The maximum number of entries (law L7). A replica in a container may get a new address at every
   * restart, so the list could otherwise grow forever.
   */
  static final int ENTRIES_MAX = 64;

  private static final Comparator<AbsentReplica> LEAST_USEFUL_FIRST =
      Comparator.comparing((AbsentReplica each) -> each.reported() != Outlook.State.LOST)
          .thenComparingLong(AbsentReplica::sinceMillis);

  private final List<AbsentReplica> entries = new ArrayList<>();
  // The grace periods during which the AOF is retained for disconnected replicas, oldest first.
  // Unlike 'entries', this list also covers backup tools.
  private final List<Grace> graces = new ArrayList<>();

  /** All entries, in order of disconnection. */
  public List<AbsentReplica> all() {
    return Collections.unmodifiableList(entries);
  }

  /**
   * Adds a replica. If the list is full, evicts the oldest entry, preferring replicas that already
   * need a full sync.
   */
  public void add(AbsentReplica replica) {
    forget(replica.address());
    if (entries.size() == ENTRIES_MAX) {
      entries.remove(Collections.min(entries, LEAST_USEFUL_FIRST));
    }
    entries.add(replica);
  }

  /**
   * Whether there is room for a replica that will probably connect at once. A full list evicts the
   * replica that has been away longest, which needs its entry most.
   */
  boolean hasAmpleRoom() {
    return entries.size() < ENTRIES_MAX / 2;
  }

  /** The entries with their grace periods. */
  public List<KnownReplica> asKnown() {
    return entries.stream()
        .map(each -> new KnownReplica(KnownReplica.Status.ABSENT, each, graceOf(each.address())))
        .toList();
  }

  /** The grace period of the replica with this address; null if none is running. */
  public @Nullable Grace graceOf(ReplicaOf address) {
    for (Grace grace : graces) {
      if (grace.replica().address().equals(address)) {
        return grace;
      }
    }
    return null;
  }

  /** Starts the grace period of a replica that has just disconnected. */
  public void grant(Grace grace) {
    if (graces.size() == ENTRIES_MAX) {
      graces.remove(
          graces.stream().filter(this::hasProbablyMoved).findFirst().orElse(graces.getFirst()));
    }
    graces.add(grace);
  }

  private boolean hasProbablyMoved(Grace grace) {
    return grace.replica().isServer()
        && entries.stream().noneMatch(each -> each.address().equals(grace.replica().address()));
  }

  public List<Grace> graces() {
    return Collections.unmodifiableList(graces);
  }

  /** Restarts all grace periods. The retained offsets do not change. */
  public void restartGraces(long nowMillis) {
    graces.replaceAll(grace -> new Grace(grace.replica(), grace.claim(), nowMillis));
  }

  /** Removes the grace periods older than {@code periodMillis}. */
  public void endGraces(long nowMillis, long periodMillis) {
    graces.removeIf(grace -> grace.isOver(nowMillis, periodMillis));
  }

  /**
   * Ends the grace period of a reconnected client that announces no port, such as a backup tool.
   * The client is identified by its PSYNC position.
   */
  public void unlistedReconnected(ReplicationId askedId, long askedOffset) {
    graces.stream()
        .filter(grace ->
            !grace.replica().isServer() && grace.replica().matchesPsync(askedId, askedOffset))
        .findFirst()
        .ifPresent(graces::remove);
  }

  /** Removes the replica with this address; returns false if there is none. */
  public boolean forget(ReplicaOf address) {
    graces.removeIf(grace -> grace.replica().address().equals(address));
    return entries.removeIf(each -> each.address().equals(address));
  }

  /**
   * Updates the entry of a replica that is connected to one of this server's replicas. It stays
   * listed, because that server may be about to leave.
   */
  public void followsAnother(AbsentReplica position, long end, long nowMillis) {
    for (int i = 0; i < entries.size(); i++) {
      if (entries.get(i).address().equals(position.address())) {
        entries.set(i, position.withReported(entries.get(i).reported()));
        graces.removeIf(grace -> grace.replica().address().equals(position.address()));
        grant(Grace.of(position, end, nowMillis));
      }
    }
  }

  /** Removes the entry of a replica that has moved elsewhere. Its grace period continues. */
  public void unlist(ReplicaOf address) {
    entries.removeIf(each -> each.address().equals(address));
  }

  /** The addresses of the entries from which a PSYNC with this ID and offset could come. */
  public List<ReplicaOf> matching(ReplicationId askedId, long askedOffset) {
    return entries.stream()
        .filter(each -> each.matchesPsync(askedId, askedOffset))
        .map(AbsentReplica::address)
        .toList();
  }

  void forgetAll() {
    entries.clear();
    graces.clear();
  }

  public void update(UnaryOperator<AbsentReplica> change) {
    entries.replaceAll(change);
  }
}
