package dev.millrace.engine.sentinel.watch;

/** Another Sentinel that watches the same master. */
final class Peer extends Instance {
  /** The time of the peer's last hello. */
  long lastHelloAt;

  /** Whether the peer also considers the master down. */
  boolean seesMasterDown;

  /** The peer's vote for the failover leader. */
  Vote vote = Vote.NONE;

  /**
   * When this Sentinel last asked the peer whether the master is down. {@link #repliedAt} is when
   * the peer last replied, and {@link #voteRequestEpoch} is the last epoch in which its vote was
   * requested.
   */
  long askedAt = Clock.NEVER;

  long repliedAt;
  long voteRequestEpoch = -1;

  private final Master master;

  Peer(Master master, String id, Address address, Link link, long now) {
    super(address, link, now);
    this.master = master;
    this.runId = id;
    this.lastHelloAt = now;
    this.repliedAt = now;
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
