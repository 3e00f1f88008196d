package dev.millrace.engine.cluster.wire;

import org.jspecify.annotations.Nullable;

/** Packet types, each with its wire code and its name. */
public enum PacketType {
  PING(0, "ping"),
  PONG(1, "pong"),

  /** A PING that also makes the receiver add the sender to its cluster. */
  MEET(2, "meet"),
  FAIL(3, "fail"),
  PUBLISH(4, "publish"),

  /** A replica asks for a vote. */
  VOTE_REQUEST(5, "auth-req"),
  VOTE(6, "auth-ack"),

  /** Corrects a node's stale slot claim by naming the current owner. */
  UPDATE(7, "update"),

  /** A replica asks its master to stop writes, so that it can take over. */
  HANDOVER(8, "mfstart"),
  MODULE(9, "module"),
  PUBLISH_TO_SHARD(10, "publishshard");

  private final int number;
  private final String label;

  PacketType(int number, String label) {
    this.number = number;
    this.label = label;
  }

  int number() {
    return number;
  }

  /** The name shown by CLUSTER INFO. */
  public String label() {
    return label;
  }

  /** The type with this wire code, or null if it is unknown. */
  public static @Nullable PacketType of(int number) {
    for (PacketType type : values()) {
      if (type.number == number) {
        return type;
      }
    }
    return null;
  }
}
