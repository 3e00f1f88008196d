package dev.millrace.engine.sentinel.watch;

/** A replica of a master. */
final class Replica extends Server {
  /** The replica's progress in switching to the promoted master. */
  enum Reconf {
    NOT_YET(""),
    SENT("reconf_sent"),
    IN_PROGRESS("reconf_inprog"),
    DONE("reconf_done");

    private final String label;

    Reconf(String label) {
      this.label = label;
    }

    /** The flag shown by SENTINEL REPLICAS. */
    String label() {
      return label;
    }
  }

  /** What this Sentinel has seen of the replica's role since the last failover. */
  enum Past {
    UNKNOWN,
    /**
     * The server used to be the master, and has not yet been seen replicating from a new master.
     */
    FORMER_MASTER,
    FOLLOWED_MASTER
  }

  /**
   * The replica's lag according to its master's last report.
   *
   * @param masterOffset the master's offset at that time
   */
  record Lag(long millis, long masterOffset) {}

  Lag lag = new Lag(0, 0);
  Past pastRole = Past.UNKNOWN;
  Reconf reconf = Reconf.NOT_YET;
  long reconfSentAt = Clock.NEVER;

  /** When {@link Corrections} last reconfigured this replica. */
  long correctedAt = Clock.NEVER;

  /** For a former master, the time at which this Sentinel stopped directing clients to it. */
  long announcedUntil = Clock.NEVER;

  /**
   * The most that it had before a restart. A stock replica, or one that restarts as a master,
   * reports no age by which the promotion rule could refuse it.
   */
  History beforeRestart = History.UNKNOWN;

  /** When this replica last reported a change of master. */
  long masterSince;

  /** When its master last listed this replica, and under which host. */
  long listedAt = Clock.NEVER;

  String listedHost;

  /** Whether {@link TwoMasters} has reported this server. */
  boolean isSecondMaster;

  private final Master master;

  Replica(Master master, Address address, Link link, long now) {
    super(address, link, Role.REPLICA, now);
    this.master = master;
    this.masterSince = now;
    this.listedHost = address.host();
  }

  /** Whether the current failover has selected this replica. */
  boolean isPromoted() {
    return master.failover != null && master.failover.promoted == this;
  }

  /** Whether it is a standby that an operator has promoted, which refuses to become a replica. */
  boolean isPromotedByHand() {
    return report.origin().isPromotedByHand();
  }

  /** False once the replica has been removed from monitoring. */
  boolean isMonitored() {
    return master.replicas.contains(this);
  }

  @Override
  Master master() {
    return master;
  }

  @Override
  String kind() {
    return Role.REPLICA.label();
  }

  @Override
  Role expectedRole() {
    return Role.REPLICA;
  }
}
