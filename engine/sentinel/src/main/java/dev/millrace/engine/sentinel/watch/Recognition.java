package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.sentinel.watch.Server.Kinship;
import dev.millrace.engine.sentinel.watch.World.Level;

/**
 * Decides whether the process at a known address still belongs to the master. Addresses are reused,
 * and an unrelated server that is made a replica loses its data.
 */
final class Recognition {
  /** For how long after a failover clients are assumed to try the old address. */
  private static final long STALE_CLIENTS_MILLIS = 10_000;

  private final Names names;
  private final Events events;

  Recognition(Names names, Events events) {
    this.names = names;
    this.events = events;
  }

  /** Classifies a server by its latest INFO report. */
  void reported(Server server) {
    Kinship before = server.kinship;
    if (isProvenOurs(server)) {
      server.kinship = Kinship.OURS;
      record(server);
    } else if (server.report.isLoading()) {
      return;
    } else if (server.report.keys() == 0 && !replicatesElsewhere(server)) {
      // An empty server has nothing to lose. Do not record it, because it may get a key at any
      // moment.
      server.kinship = Kinship.OURS;
    } else if (hasOnlyStrayWrites(server)
        && server.report.origin().savesReplacedData()
        && !replicatesElsewhere(server)) {
      // Demote it, or stale clients would keep writing to it. They might be another application's,
      // so it must save its data first. Its history is not the master's and is not recorded.
      server.kinship = Kinship.OURS;
    } else {
      server.kinship = server.master().lineage.isKnown() ? Kinship.UNRELATED : Kinship.UNKNOWN;
    }
    if (server instanceof Replica replica) {
      announce(replica, before);
    }
  }

  private void announce(Replica replica, Kinship before) {
    if (replica.kinship == Kinship.UNRELATED && before != Kinship.UNRELATED) {
      events.tell(
          Level.WARNING,
          "+unrelated-server",
          replica,
          "#its data is not from this master, so it is left alone; to discard that data and use"
              + " it as a replica, send it REPLICAOF");
    } else if (replica.kinship != Kinship.UNRELATED && before == Kinship.UNRELATED) {
      events.tell(Level.NOTICE, "-unrelated-server", replica);
    }
  }

  private boolean isProvenOurs(Server server) {
    InfoReport report = server.report;
    return isAnnouncedMaster(server)
        || (!report.runId().isEmpty() && report.runId().equals(server.lastRecognized.runId()))
        || server.master().lineage.isSharedBy(report)
        || followsOneOfOurs(server)
        || resemblesRestartedStockServer(server);
  }

  /**
   * Whether this is the master announced to clients, whose data is ours by definition. That does
   * not hold while it is down, or until {@link LostData} has evaluated a restart.
   */
  private static boolean isAnnouncedMaster(Server server) {
    return server instanceof Master master
        && (master.restart == null || !master.lineage.isKnown())
        && (master.report.keys() == 0
            || !master.lineage.isKnown()
            || (!master.isDown && master.failover == null));
  }

  /** Whether it started empty at the master's address while our clients were still sent there. */
  private static boolean hasOnlyStrayWrites(Server server) {
    Origin origin = server.report.origin();
    return server instanceof Replica replica
        && origin.startedEmpty()
        && origin.uptimeMillis() >= 0
        && replica.reportedAt - origin.uptimeMillis()
            < replica.announcedUntil + STALE_CLIENTS_MILLIS;
  }

  private boolean followsOneOfOurs(Server server) {
    Master master = server.master();
    if (follows(server, master.address) || follows(server, master.currentAddress())) {
      return true;
    }
    // With its link up, it would have reported a replication ID of ours.
    return !server.report.following().isLinkUp()
        && master.replicas.stream()
            .anyMatch(one -> one.kinship != Kinship.UNRELATED && follows(server, one.address));
  }

  private boolean follows(Server server, Address address) {
    Following following = server.report.following();
    return server.report.role() == Role.REPLICA
        && names.isAt(address, following.host(), following.port());
  }

  /**
   * A stock server that loads its AOF loses its replication IDs, so its identity cannot be proven.
   * It is accepted if it has the same config file and a plausible key count.
   */
  private boolean resemblesRestartedStockServer(Server server) {
    InfoReport now = server.report;
    InfoReport last = server.lastRecognized;
    boolean isSetUpAlike =
        last.runId().isEmpty()
            || (!last.isMillrace() && last.origin().configFile().equals(now.origin().configFile()));
    return !now.isMillrace()
        && now.origin().mayBeFromDisk()
        && !now.isLoading()
        && isSetUpAlike
        && !replicatesElsewhere(server)
        && hasPlausibleSize(now.keys(), last.keys(), server.master().lastRecognized.keys());
  }

  /**
   * Whether the key count is between its last count and the master's, within a factor of 2; -1 is
   * unknown.
   */
  private static boolean hasPlausibleSize(long keys, long own, long masters) {
    long fewest = own < 0 || masters < 0 ? Math.max(own, masters) : Math.min(own, masters);
    return keys > 0 && 2 * keys >= fewest && keys <= 2 * Math.max(own, masters);
  }

  /** Whether the server is connected to a foreign master, or has only foreign replicas. */
  private boolean replicatesElsewhere(Server server) {
    InfoReport report = server.report;
    if (report.role() == Role.REPLICA && report.following().isLinkUp()) {
      return true;
    }
    return !report.replicas().isEmpty()
        && report.replicas().stream().noneMatch(listed -> isOurs(listed, server.master()));
  }

  private boolean isOurs(InfoReport.Listed listed, Master master) {
    Address address = names.find(listed.host(), listed.port());
    Replica replica = address == null ? null : master.replicaAt(address);
    return replica != null && replica.kinship != Kinship.UNRELATED;
  }

  private void record(Server server) {
    Master master = server.master();
    InfoReport report = server.report;
    server.lastRecognized = report;
    master.lineage.add(report);
    if (server instanceof Master) {
      master.lineage.addCurrent(report.history());
    } else if (server instanceof Replica replica
        && report.following().isLinkUp()
        && follows(replica, master.address)) {
      replica.past = Replica.Past.FOLLOWED_MASTER;
      master.lineage.addCurrent(report.history());
    }
  }
}
