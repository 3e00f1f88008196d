package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.sentinel.watch.Replica.Past;
import dev.millrace.engine.sentinel.watch.World.Level;
import dev.millrace.engine.statefile.StateFileWriter;
import java.util.List;

/** Switches a master to a new address and resets its state. */
final class MasterSwitch {
  private final Clock clock;
  private final Names names;
  private final Roster roster;
  private final Events events;
  private final Scripts scripts;
  private final StateFileWriter stateFile;

  MasterSwitch(
      Clock clock,
      Names names,
      Roster roster,
      Events events,
      Scripts scripts,
      StateFileWriter stateFile) {
    this.clock = clock;
    this.names = names;
    this.roster = roster;
    this.events = events;
    this.scripts = scripts;
    this.stateFile = stateFile;
  }

  /** Switches the master's address, and registers the old master as a replica. */
  void switchMaster(Master master, Address next) {
    Address old = master.address;
    String addresses =
        String.join(
            " ",
            master.name(),
            names.announced(old),
            Integer.toString(old.port()),
            names.announced(next),
            Integer.toString(next.port()));
    events.emitText(Level.WARNING, "+switch-master", master, addresses);
    String oldRunId = master.runId;
    InfoReport oldReport = master.lastRecognized;
    Replica promoted = master.replicaAt(next);
    List<Replica> before = List.copyOf(master.replicas);
    reset(master);
    master.address = next;
    master.lastRecognized = promoted == null ? InfoReport.NONE : promoted.lastRecognized;
    for (Replica replica : before) {
      Past past = replica.pastRole == Past.FORMER_MASTER ? Past.FORMER_MASTER : Past.UNKNOWN;
      addReplica(master, replica.address, replica.runId, replica.lastRecognized, past);
    }
    addReplica(master, old, oldRunId, oldReport, Past.FORMER_MASTER);
    Replica former = master.replicaAt(old);
    if (former != null) {
      former.announcedUntil = clock.now();
    }
    stateFile.changed();
  }

  /**
   * Registers a replica again under the new master. The new entry keeps the run ID, so that the
   * replica is still recognized if it moves to another address.
   */
  private void addReplica(
      Master master, Address address, String runId, InfoReport lastRecognized, Past past) {
    if (address.isSameAs(master.address)) {
      return;
    }
    Replica replica = roster.addReplica(master, address);
    if (replica != null) {
      replica.runId = runId;
      replica.lastRecognized = lastRecognized;
      replica.pastRole = past;
      events.emit(Level.NOTICE, "+slave", replica);
    }
  }

  /** Removes a master's replicas and clears its runtime state. */
  void reset(Master master) {
    long now = clock.now();
    roster.removeReplicas(master);
    master.link.close();
    master.link.restart();
    master.aliveAt = now;
    master.promotedAt = now;
    master.isDown = false;
    master.downSince = Clock.NEVER;
    master.isObjectivelyDown = false;
    master.objectivelyDownSince = Clock.NEVER;
    master.scriptKillSent = false;
    master.vote = new Vote("", master.vote.epoch());
    master.failover = null;
    master.failoverAt = Clock.NEVER;
    master.rebootingSince = Clock.NEVER;
    master.restart = null;
    master.movedFrom.clear();
    master.lineage.masterChanged();
    master.membership = Server.Membership.UNKNOWN;
    master.runId = "";
    master.report = InfoReport.NONE;
    master.reportedAt = Clock.NEVER;
    master.role = Role.MASTER;
    master.roleSince = now;
    stateFile.changed();
  }

  /** Runs the client-reconfig script, if one is set. */
  void runReconfigScript(Master master, boolean isLeader, Address old, Address next) {
    String script = master.settings.reconfigurationScript;
    if (!script.isEmpty()) {
      scripts.call(
          List.of(
              script,
              master.name(),
              isLeader ? "leader" : "observer",
              "start",
              names.announced(old),
              Integer.toString(old.port()),
              names.announced(next),
              Integer.toString(next.port())));
    }
  }
}
