package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.sentinel.watch.Server.Kinship;
import dev.millrace.engine.sentinel.watch.World.Level;

/**
 * Decides whether the process at a monitored address is still the master or one of its replicas.
 * Addresses get reused, and turning an unrelated server into a replica would destroy its data.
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
      // Accept an empty server, which has nothing to lose. Do not remember its identity, because it
      // may get unrelated keys at any moment.
      server.kinship = Kinship.OURS;
    } else if (hasOnlyStrayWrites(server)
        && server.report.origin().savesReplacedData()
        && !replicatesElsewhere(server)) {
      // Accept the server so that it gets demoted; otherwise stale clients would keep writing to
      // it. This is safe only because it backs up its data, which might be another application's.
      // Do not record its replication IDs, which are unrelated to the master's.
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
   * Whether this server is the master announced to clients, and therefore trusted by definition.
   * Once replication IDs are known, there are two exceptions. A restarted master must first be
   * checked by {@link LostData}. A non-empty master must not be down or in a failover.
   */
  private static boolean isAnnouncedMaster(Server server) {
    return server instanceof Master master
        && (master.restart == null || !master.lineage.isKnown())
        && (master.report.keys() == 0
            || !master.lineage.isKnown()
            || (!master.isDown && master.failover == null));
  }

  /**
   * Whether the server started empty at the former master's address while clients were still using
   * that address.
   */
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
    // Accept a server that follows one of our replicas only while its link is down. With the link
    // up, it would already have been recognized by its replication ID.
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
   * Whether this looks like a known Redis or Valkey server after a restart. Loading an AOF drops
   * its replication IDs, so the check uses its config file and key count instead.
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
   * Whether a key count lies between the server's previous count and the master's count, give or
   * take a factor of 2. A count of -1 means unknown.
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
