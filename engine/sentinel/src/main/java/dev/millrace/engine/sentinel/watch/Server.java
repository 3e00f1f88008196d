package dev.millrace.engine.sentinel.watch;

/** A monitored master or replica, with its latest INFO report. */
abstract sealed class Server extends Instance permits Master, Replica {
  /**
   * Whether the process at this address is really the master or one of its replicas; see {@link
   * Recognition}.
   */
  enum Membership {
    /**
     * The server is not identified yet. Either it has not replied to INFO on this connection, or
     * this Sentinel does not know the master's replication IDs.
     */
    UNKNOWN,
    OURS,
    UNRELATED
  }

  InfoReport report = InfoReport.NONE;

  Membership membership = Membership.UNKNOWN;

  /**
   * The last INFO report in which {@link Recognition} identified this server as the master or one
   * of its replicas.
   */
  InfoReport lastRecognized = InfoReport.NONE;

  /** The time of the last INFO reply. */
  long reportedAt = Clock.NEVER;

  /** The time of the last INFO request. */
  long infoRequestedAt = Clock.NEVER;

  /** The role that the server reports; {@link #roleSince} is when it last changed. */
  Role role;

  long roleSince;

  Server(Address address, Link link, Role role, long now) {
    super(address, link, now);
    this.role = role;
    this.roleSince = now;
  }

  /** Resets the identity check, because a new connection may reach a different process. */
  final void reconnected() {
    infoRequestedAt = Clock.NEVER;
    if (membership == Membership.OURS) {
      membership = Membership.UNKNOWN;
    }
  }

  /** The role that this Sentinel expects the server to have. */
  abstract Role expectedRole();
}
