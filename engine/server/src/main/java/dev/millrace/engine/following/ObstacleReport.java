package dev.millrace.engine.following;

import dev.millrace.engine.admin.info.InfoWriter;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.replication.Role;

/**
 * Tells the master and the Sentinels if this replica would be unable to accept writes as a master.
 * Planned failovers then skip this replica.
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
