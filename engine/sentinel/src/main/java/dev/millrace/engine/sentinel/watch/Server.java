package dev.millrace.engine.sentinel.watch;

/** A monitored master or replica, with its latest INFO report. */
abstract sealed class Server extends Instance permits Master, Replica {
  /** Whether the process at its address belongs to the master; see {@link Recognition}. */
  enum Kinship {
    /** It has not reported on the present connection, or there is nothing to compare it with. */
    UNKNOWN,
    OURS,
    UNRELATED
  }

  InfoReport report = InfoReport.NONE;

  Kinship kinship = Kinship.UNKNOWN;

  /** The last report from this address that was recognized as belonging to the master. */
  InfoReport lastRecognized = InfoReport.NONE;

  /** The time of the last INFO reply. */
  long reportedAt = Clock.NEVER;

  /** The time of the last INFO request. */
  long askedAt = Clock.NEVER;

  /** The role that it reports, and since when. */
  Role role;

  long roleSince;

  Server(Address address, Link link, Role role, long now) {
    super(address, link, now);
    this.role = role;
    this.roleSince = now;
  }

  /** Resets the identity check, because a new connection may reach a different process. */
  final void reconnected() {
    askedAt = Clock.NEVER;
    if (kinship == Kinship.OURS) {
      kinship = Kinship.UNKNOWN;
    }
  }

  /** The role that this Sentinel expects the server to have. */
  abstract Role expectedRole();
}
