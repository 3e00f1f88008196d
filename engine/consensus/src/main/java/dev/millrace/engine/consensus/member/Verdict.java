package dev.millrace.engine.consensus.member;

/** A node's reply to a {@link Message}. The names are sent over the network. */
public enum Verdict {
  OK("accepted"),
  /** Reads are confirmed, and the follower has a {@link FollowerReads#LEASE_NANOS read lease}. */
  LEASED("accepted"),
  NOT_LEADER("it is not the leader of this group and epoch"),
  DUPLICATE("another running node has this node's name"),
  LACKS_WRITES("it lacks writes that this node has acknowledged"),
  UNRELATED("its replication stream does not contain this node's data"),
  /** The leader has never had data, and steps down for the node that has. */
  YIELDED("it has no data"),
  DECLINED("the successor is not in sync, or another handover is under way"),
  NOT_IN_SYNC("it does not count this node as an in-sync replica"),
  SLOT_MOVED("it no longer owns a slot that was read"),
  UNSUPPORTED("it is of a release that does not know this message"),
  /** There was no reply, or none that this version understands. */
  UNREACHABLE("it does not reply");

  private final String reason;

  Verdict(String reason) {
    this.reason = reason;
  }

  /** Explains the verdict for log and error messages. In the text, "it" is the replying node. */
  public String reason() {
    return reason;
  }

  /** Parses a RESP status reply. */
  public static Verdict of(String reply) {
    for (Verdict each : values()) {
      if (reply.equals("+" + each.name())) {
        return each;
      }
    }
    return UNREACHABLE;
  }
}
