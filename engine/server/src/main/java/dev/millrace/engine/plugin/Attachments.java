package dev.millrace.engine.plugin;

import dev.millrace.engine.replication.attached.Replica;
import dev.millrace.engine.replication.attached.ResyncAudit;
import dev.millrace.engine.replication.resync.ReplicaLinks;
import java.util.Iterator;
import java.util.List;

/**
 * Tells a plugin when to resend the state that only a {@link TaggedPing} carries. A replica that
 * loads a base runs no PING from before it.
 *
 * <p>Owned by: executor thread.
 */
public final class Attachments {
  private record Seen(Replica replica, boolean isOnline) {}

  private final ReplicaLinks replication;
  private List<Seen> seen = List.of();

  public Attachments(ReplicaLinks replication) {
    this.replication = replication;
  }

  /**
   * Whether a replica has attached or come online since the last call. Only then is its base known
   * to precede a resend, but a failover may have paused writes by that time.
   */
  public boolean hasNew() {
    List<Seen> before = seen;
    seen =
        replication.replicas().attached().stream()
            .map(replica -> new Seen(replica, replica.state() == Replica.State.ONLINE))
            .toList();
    return !before.containsAll(seen);
  }

  /** Whether a replica has lately got a base first, and may have state that has ended here. */
  public boolean hasSentBaseFirst() {
    for (Iterator<ResyncAudit.Entry> each = replication.audit().newestFirst(); each.hasNext(); ) {
      if (each.next().decision().isBaseFirst()) {
        return true;
      }
    }
    return false;
  }
}
