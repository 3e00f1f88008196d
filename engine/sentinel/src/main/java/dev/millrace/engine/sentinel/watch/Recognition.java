package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.promotion.LostDataRule;
import dev.millrace.engine.sentinel.watch.Server.Membership;
import dev.millrace.engine.sentinel.watch.World.Level;

/**
 * Decides whether the process at a monitored address is still the master or one of its replicas.
 * Addresses get reused, and turning an unrelated server into a replica would destroy its data.
 */
final class Recognition {
  /** Clients are assumed to keep using the old master's address for this long after a failover. */
  private static final long STALE_CLIENTS_MILLIS = 10_000;

  private final Names names;
  private final Events events;

  Recognition(Names names, Events events) {
    this.names = names;
    this.events = events;
  }

  /** Classifies a server by its latest INFO report. */
  void reported(Server server) {
    Membership before = server.membership;
    if (isProvenOurs(server)) {
      server.membership = Membership.OURS;
      record(server);
    } else if (server.report.isLoading()) {
      return;
    } else if (server.report.keys() == 0 && !replicatesElsewhere(server)) {
      // Accept an empty server as one of ours, because it has no data to lose. Another application
      // may write to it at any moment, so skip record() and check it again at the next INFO reply.
      server.membership = Membership.OURS;
    } else if (hasOnlyStrayWrites(server)
        && server.report.origin().savesReplacedData()
        && !replicatesElsewhere(server)) {
      // This server started empty at the old master's address. Its keys were probably written by
      // clients that missed the failover. Accept it, so that it becomes a replica. If this guess is
      // wrong, a server with persistence loses no data: it saves its keys before it syncs. Do not
      // record its replication IDs, which are unrelated to the master's.
      server.membership = Membership.OURS;
    } else {
      server.membership =
          server.master().lineage.isKnown() ? Membership.UNRELATED : Membership.UNKNOWN;
    }
    if (server instanceof Replica replica) {
      announce(replica, before);
    }
  }

  private void announce(Replica replica, Membership before) {
    if (replica.membership == Membership.UNRELATED && before != Membership.UNRELATED) {
      String advice =
          replica.isPromotedByHand()
              ? "it was promoted by hand, and may have the only copy (see docs/standby.md)"
              : "to discard that data and use it as a replica, send it REPLICAOF";
      events.emit(
          Level.WARNING,
          "+unrelated-server",
          replica,
          "#its data is not from this master, so it is left alone; " + advice);
    } else if (replica.membership != Membership.UNRELATED && before == Membership.UNRELATED) {
      events.emit(Level.NOTICE, "-unrelated-server", replica);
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
   * Whether this server is trusted simply because it is the master that this Sentinel announces to
   * clients.
   *
   * <p>If the master's replication IDs are unknown, the master is always trusted. Otherwise there
   * are two exceptions. A restarted master is not trusted until {@link LostData} has checked it. A
   * master with keys is not trusted while it is down or being failed over.
   */
  private static boolean isAnnouncedMaster(Server server) {
    return server instanceof Master master
        && (master.restart == null || !master.lineage.isKnown())
        && (master.report.keys() == 0
            || !master.lineage.isKnown()
            || (!master.isDown && master.failover == null));
  }

  /**
   * Whether the server's keys were probably written by clients that missed a failover. This
   * requires that the server started empty at the old master's address, before those clients had
   * switched to the new master.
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
    // The server may be a sub-replica: a replica of one of our replicas. Trust its configured
    // master address only while its link is down. A connected sub-replica has one of our
    // replication IDs, so the caller has already recognized it.
    return !server.report.following().isLinkUp()
        && master.replicas.stream()
            .anyMatch(
                one -> one.membership != Membership.UNRELATED && follows(server, one.address));
  }

  private boolean follows(Server server, Address address) {
    Following following = server.report.following();
    return server.report.role() == Role.REPLICA
        && names.isAt(address, following.host(), following.port());
  }

  /**
   * Whether this looks like one of our Redis or Valkey servers after a restart. Such a server loses
   * its replication IDs when it loads an AOF. So it is recognized by its config file and key count
   * instead.
   */
  private boolean resemblesRestartedStockServer(Server server) {
    InfoReport now = server.report;
    InfoReport last = server.lastRecognized;
    boolean hasSameConfig =
        last.runId().isEmpty()
            || (!last.isMillrace() && last.origin().configFile().equals(now.origin().configFile()));
    return !now.isMillrace()
        && now.origin().mayBeFromDisk()
        && !now.isLoading()
        && hasSameConfig
        && !replicatesElsewhere(server)
        && hasPlausibleSize(now.keys(), last.keys(), server.master().lastRecognized.keys());
  }

  /**
   * Whether a restarted server has roughly the expected number of keys. The allowed range is from
   * {@code min(ownKeys, masterKeys) / 2} to {@code max(ownKeys, masterKeys) * 2}.
   *
   * @param ownKeys the server's key count before the restart; -1 if unknown
   * @param masterKeys the master's key count; -1 if unknown
   */
  private static boolean hasPlausibleSize(long keys, long ownKeys, long masterKeys) {
    long fewest =
        ownKeys < 0 || masterKeys < 0
            ? Math.max(ownKeys, masterKeys)
            : Math.min(ownKeys, masterKeys);
    return keys > 0
        && !LostDataRule.areFew(keys, fewest)
        && !LostDataRule.areFew(Math.max(ownKeys, masterKeys), keys);
  }

  /**
   * Whether an unrecognized server is part of another replication setup: it is connected to some
   * master, or it has replicas and none of them is ours.
   */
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
    return replica != null && replica.membership != Membership.UNRELATED;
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
      replica.pastRole = Replica.Past.FOLLOWED_MASTER;
      master.lineage.addCurrent(report.history());
    }
  }
}
