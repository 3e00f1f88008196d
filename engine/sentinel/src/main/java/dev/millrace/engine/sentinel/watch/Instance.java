package dev.millrace.engine.sentinel.watch;

/** A server or another Sentinel that is watched. */
abstract sealed class Instance permits Server, Peer {
  final Link link;
  Address address;

  /** The run ID of the server or Sentinel; empty until it is known. */
  String runId = "";

  /** When the last hello was sent to this instance. */
  long helloSentAt;

  /** Whether the instance is subjectively down (SDOWN). */
  boolean isDown;

  /** When the instance last entered SDOWN. */
  long downSince = Clock.NEVER;

  /** Whether SCRIPT KILL has been sent to the busy instance. */
  boolean scriptKillSent;

  Instance(Address address, Link link, long now) {
    this.address = address;
    this.link = link;
    this.helloSentAt = now;
  }

  /** The master that this instance belongs to; a master returns itself. */
  abstract Master master();

  /** The instance type shown in events. */
  abstract String kind();

  /**
   * Whether to exchange hello messages through this instance. A replica must first be identified as
   * belonging to the monitored master. Until then, the server at its address might be part of
   * another Sentinel deployment.
   */
  final boolean carriesHellos() {
    return !(this instanceof Replica replica) || replica.membership == Server.Membership.OURS;
  }

  /** Whether an unrelated server has taken this replica's address. */
  final boolean isUnrelatedReplica() {
    return this instanceof Replica replica && replica.membership == Server.Membership.UNRELATED;
  }

  /** The {@code down-after-milliseconds} that applies to this instance. */
  final long downAfter() {
    return master().settings.downAfter;
  }
}
