package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.PacketType;
import java.util.EnumMap;
import java.util.Map;

/** Counts cluster bus packets. */
public final class Traffic {
  private final Map<PacketType, Long> sent = new EnumMap<>(PacketType.class);
  private final Map<PacketType, Long> received = new EnumMap<>(PacketType.class);
  private long linksOverLimit;

  void sent(PacketType type) {
    sent.merge(type, 1L, Long::sum);
  }

  void received(PacketType type) {
    received.merge(type, 1L, Long::sum);
  }

  void linkOverLimit() {
    linksOverLimit++;
  }

  /** Sent packets by type; types with a count of zero are absent. */
  public Map<PacketType, Long> sent() {
    return sent;
  }

  /** Received packets by type. */
  public Map<PacketType, Long> received() {
    return received;
  }

  /** The number of links closed for exceeding the send buffer limit. */
  public long linksOverLimit() {
    return linksOverLimit;
  }
}
