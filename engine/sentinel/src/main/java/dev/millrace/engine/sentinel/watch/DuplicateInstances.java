package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.sentinel.watch.World.Level;
import dev.millrace.engine.statefile.StateFileWriter;

/**
 * Detects a server that is monitored twice, because it has moved or has two addresses. Equal run
 * IDs prove that two entries are the same process. Different run IDs prove nothing, because a
 * restarted server gets a new ID.
 */
final class DuplicateInstances {
  private final Roster roster;
  private final Events events;
  private final StateFileWriter stateFile;

  DuplicateInstances(Roster roster, Events events, StateFileWriter stateFile) {
    this.roster = roster;
    this.events = events;
    this.stateFile = stateFile;
  }

  /** Removes any redundant entry after a server's INFO report. */
  void reported(Server server) {
    Master master = server.master();
    if (server.runId.isEmpty()) {
      return;
    }
    for (Replica replica : master.replicas) {
      if (replica != server && replica.runId.equals(server.runId)) {
        boolean isBetter = server instanceof Replica reporting && isBetter(replica, reporting);
        remove(isBetter ? (Replica) server : replica, master);
      }
    }
    // Remove a replica entry that is really the master. Keep it while the master's own address is
    // unreachable, because it may be the only working address.
    if (server instanceof Replica replica
        && replica.runId.equals(master.runId)
        && !master.isDown
        && !master.link.isBroken()) {
      remove(replica, master);
    }
  }

  /**
   * Decides which of two entries for the same replica to keep. Returns true if the first is
   * reachable and appeared in the master's INFO more recently than the second.
   */
  private static boolean isBetter(Replica other, Replica reporting) {
    return other.listedAt > reporting.listedAt && !other.isDown && !other.link.isBroken();
  }

  private void remove(Replica replica, Master master) {
    if (replica.isPromoted()) {
      return;
    }
    events.emit(Level.NOTICE, "-dup-slave", replica, "#same server as another address");
    roster.removeReplica(replica);
    master.movedFrom.add(replica.address);
    stateFile.changed();
  }
}
