package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.sentinel.watch.InfoReport.Listed;
import dev.millrace.engine.sentinel.watch.World.Level;
import dev.millrace.engine.statefile.StateFileWriter;

/** Processes servers' INFO reports. */
final class Reports {
  private final Clock clock;
  private final Names names;
  private final Roster roster;
  private final Events events;
  private final StateFileWriter stateFile;
  private final Tilt tilt;
  private final Failovers failovers;
  private final DuplicateInstances duplicates;
  private final Recognition recognition;
  private final Corrections corrections;

  Reports(
      Clock clock,
      Names names,
      Roster roster,
      Events events,
      StateFileWriter stateFile,
      Tilt tilt,
      Failovers failovers,
      Corrections corrections) {
    this.clock = clock;
    this.names = names;
    this.roster = roster;
    this.events = events;
    this.stateFile = stateFile;
    this.tilt = tilt;
    this.failovers = failovers;
    this.duplicates = new DuplicateInstances(roster, events, stateFile);
    this.recognition = new Recognition(names, events);
    this.corrections = corrections;
  }

  void process(Server server, InfoReport report) {
    InfoReport before = server.report;
    long reportedBefore = server.reportedAt;
    server.report = report;
    server.reportedAt = clock.now();
    detectRestart(server, before);
    recognition.reported(server);
    if (server instanceof Master master && master.membership != Server.Membership.UNRELATED) {
      report.replicas().forEach(listed -> add(master, listed));
      master.movedFrom.removeIf(address -> !isListed(address, report));
      report.absent().forEach(listed -> noteLag(master, listed));
      report.replicas().forEach(listed -> noteLag(master, listed));
    }
    updateRole(server, before);
    duplicates.reported(server);
    if (server.isUnrelatedReplica()) {
      resolveAgain(server, reportedBefore);
    } else if (!tilt.isOn() && server instanceof Replica replica && replica.isMonitored()) {
      failovers.reported(replica);
      corrections.reported(replica);
    }
  }

  /**
   * Called when an unrelated server replies at a replica's address. The real replica may have
   * moved, so this closes the link. Reconnecting resolves the host name again.
   */
  private static void resolveAgain(Server server, long reportedBefore) {
    boolean hasName = IpText.of(server.address.host()).isEmpty();
    // Keep the link open if this is its first INFO reply. Every new link sends INFO immediately, so
    // closing it now would make this Sentinel reconnect every second.
    if (hasName && reportedBefore >= server.link.triedAt) {
      server.link.close();
    }
  }

  private void detectRestart(Server server, InfoReport before) {
    String runId = server.report.runId();
    if (runId.isEmpty() || runId.equals(server.runId)) {
      return;
    }
    boolean isRestarted = !server.runId.isEmpty();
    server.runId = runId;
    if (isRestarted) {
      events.emit(Level.NOTICE, "+reboot", server);
      if (server instanceof Master master) {
        Restart pending = master.restart;
        InfoReport held = pending == null ? before : pending.before();
        master.restart = new Restart(held, clock.now(), Clock.NEVER);
        boolean isLimited = master.settings.rebootDownAfter != 0;
        master.rebootingSince = isLimited ? clock.now() : Clock.NEVER;
      } else if (server instanceof Replica replica) {
        History masters = replica.master().report.history();
        if (!replica.beforeRestart.isKnown()
            || before.history().commonWith(masters) > replica.beforeRestart.commonWith(masters)) {
          replica.beforeRestart = before.history();
        }
      }
    }
  }

  private void updateRole(Server server, InfoReport before) {
    Role role = server.report.role();
    Following now = server.report.following();
    Following then = before.following();
    boolean hasOtherMaster = !now.host().equalsIgnoreCase(then.host()) || now.port() != then.port();
    if (server instanceof Replica replica
        && role == Role.REPLICA
        && (hasOtherMaster || replica.role != role)) {
      replica.masterSince = clock.now();
    }
    if (role != null && role != server.role) {
      server.role = role;
      server.roleSince = clock.now();
      String type = role == server.expectedRole() ? "+role-change" : "-role-change";
      events.emit(Level.VERBOSE, type, server, "new reported role is " + role.label());
    }
  }

  private void add(Master master, Listed listed) {
    Address address = names.find(listed.host(), listed.port());
    if (address == null || master.movedFrom.stream().anyMatch(address::isSameAs)) {
      return;
    }
    Replica replica = master.replicaAt(address);
    if (replica == null) {
      replica = roster.addReplica(master, address);
      if (replica == null) {
        return;
      }
      events.emit(Level.NOTICE, "+slave", replica);
      stateFile.changed();
    }
    replica.listedAt = clock.now();
    replica.listedHost = listed.host();
  }

  private void noteLag(Master master, Listed listed) {
    for (Replica replica : master.replicas) {
      if (names.isAt(replica.address, listed.host(), listed.port())) {
        replica.lag = new Replica.Lag(listed.lagMillis(), master.report.history().offset());
      }
    }
  }

  private boolean isListed(Address address, InfoReport report) {
    return report.replicas().stream()
        .anyMatch(listed -> names.isAt(address, listed.host(), listed.port()));
  }
}
