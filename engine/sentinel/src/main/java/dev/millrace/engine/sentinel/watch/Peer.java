package dev.millrace.engine.sentinel.watch;

/** Another Sentinel that watches the same master. */
final class Peer extends Instance {
  /** The time of the peer's last hello. */
  long heardAt;

  /** Whether the peer also considers the master down. */
  boolean seesMasterDown;

  /** The peer's vote for the failover leader. */
  Vote vote = Vote.NONE;

  /** When the peer was last queried, when it replied, and the epoch of the last vote request. */
  long askedAt = Clock.NEVER;

  long toldAt;
  long soughtEpoch = -1;

  private final Master master;

  Peer(Master master, String id, Address address, Link link, long now) {
    super(address, link, now);
    this.master = master;
    this.runId = id;
    this.heardAt = now;
    this.toldAt = now;
  }

  @Override
  Master master() {
    return master;
  }

  @Override
  String kind() {
    return "sentinel";
  }
}
