package dev.millrace.engine.following;

import dev.millrace.engine.admin.info.InfoWriter;
import dev.millrace.engine.following.link.CurrentLink;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.replication.role.Role;

/**
 * Reports whether this replica could accept writes if it were promoted, and no plugin objects to
 * that. The master learns that from REPLCONF ACK, and Sentinels from INFO. Planned failovers skip a
 * replica that could not.
 *
 * <p>Owned by: executor thread.
 */
record ObstacleReport(CurrentLink link, Role role) implements Periodic {
  @Override
  public void tick(long nowMillis) {
    MasterLink open = link.get();
    if (open != null) {
      open.acks().writable(role.writeObstacle() == null);
    }
  }

  void write(InfoWriter out) {
    String obstacle = link.isSet() ? role.writeObstacle() : null;
    if (obstacle != null) {
      out.field("replica_write_obstacle", obstacle);
    }
  }
}
