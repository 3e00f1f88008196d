package dev.millrace.engine.command;

/** A client's channel and pattern subscription counts. Owned by: executor thread. */
public interface Subscriptions {
  int channels();

  int patterns();

  int shardChannels();

  /** Whether the client is subscribed to this channel, and to no other. */
  boolean isOnlyTo(String channel);

  /** Approximate memory used by the subscriptions. */
  long memoryBytes();

  /** Whether the client has any subscription. In RESP2 this restricts the commands it may run. */
  default boolean any() {
    return channels() + patterns() + shardChannels() > 0;
  }
}
