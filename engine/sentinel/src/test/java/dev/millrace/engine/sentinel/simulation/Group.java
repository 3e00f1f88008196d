package dev.millrace.engine.sentinel.simulation;

import dev.millrace.engine.simulation.machine.Host;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A monitored master and its replicas. The first server is the initial master. */
record Group(String name, List<SimulatedRedis> servers, Writer writer) {
  /** The master that all other servers replicate from; null if there is none. */
  @Nullable SimulatedRedis soleMaster() {
    SimulatedRedis master = null;
    for (SimulatedRedis server : servers) {
      if (server.isResponsive() && server.replication.isMaster()) {
        if (master != null) {
          return null;
        }
        master = server;
      }
    }
    if (master == null) {
      return null;
    }
    for (SimulatedRedis server : servers) {
      Replication replication = server.replication;
      if (server != master
          && !(server.isResponsive()
              && replication.linkUp()
              && replication.follows(master.announcedHost(), Host.PORT))) {
        return null;
      }
    }
    return master;
  }
}
