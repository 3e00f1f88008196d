package dev.millrace.engine.sentinel.watch;

/** A replica of a master. */
final class Replica extends Server {
  /** How far it is in following the master that was promoted. */
  enum Turn {
    NOT_YET(""),
    SENT("reconf_sent"),
    IN_PROGRESS("reconf_inprog"),
    DONE("reconf_done");

    private final String word;

    Turn(String word) {
      this.word = word;
    }

    /** What the flags of SENTINEL REPLICAS say. */
    String word() {
      return word;
    }
  }

  /** What this Sentinel has seen of it since the master last changed. */
  enum Past {
    UNKNOWN,
    /** It was replaced as the master, and has not been seen to follow a successor. */
    FORMER_MASTER,
    FOLLOWED_MASTER
  }

  /**
   * How far it lagged by its master's last report.
   *
   * @param masterOffset where the master's stream ended then
   */
  record Lag(long millis, long masterOffset) {}

  Lag lag = new Lag(0, 0);
  Past past = Past.UNKNOWN;
  Turn turn = Turn.NOT_YET;
  long turnSentAt = Clock.NEVER;

  /** Until when this Sentinel sent clients to its address. */
  long announcedUntil = Clock.NEVER;

  /** When the master that it follows last changed. */
  long masterSince;

  /** When its master last listed it, and by which host. */
  long listedAt = Clock.NEVER;

  String listedHost;

  private final Master master;

  Replica(Master master, Address address, Link link, long now) {
    super(address, link, Role.REPLICA, now);
    this.master = master;
    this.masterSince = now;
    this.listedHost = address.host();
  }

  /** True when it is to become the master. */
  boolean isPromoted() {
    return master.failover != null && master.failover.promoted == this;
  }

  /** False once it was let go. */
  boolean isWatched() {
    return master.replicas.contains(this);
  }

  @Override
  Master master() {
    return master;
  }

  @Override
  String kind() {
    return Role.REPLICA.word();
  }

  @Override
  Role expectedRole() {
    return Role.REPLICA;
  }
}
