package dev.millrace.engine.pubsub;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Subscriptions;
import dev.millrace.engine.memory.Memory;
import java.nio.charset.StandardCharsets;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One client's subscriptions.
 *
 * <p>Owned by: executor thread.
 */
final class Subscriber implements Subscriptions {
  /** The heap overhead of one subscription. */
  private static final int SUBSCRIPTION_BYTES = 160;

  final Client client;
  private long bytes;

  /** Subscriptions by kind, oldest first. Topics are compared by identity. */
  private final Map<Kind, Map<Topic, Subscription>> byKind = new EnumMap<>(Kind.class);

  Subscriber(Client client) {
    this.client = client;
    for (Kind kind : Kind.values()) {
      byKind.put(kind, new LinkedHashMap<>());
    }
  }

  /** The client's subscriptions of one kind. */
  Map<Topic, Subscription> of(Kind kind) {
    return Objects.requireNonNull(byKind.get(kind));
  }

  void add(Kind kind, Subscription subscription) {
    of(kind).put(subscription.topic, subscription);
    bytes += SUBSCRIPTION_BYTES + subscription.topic.length;
  }

  /** Removes and returns the subscription to a topic; null if there is none. */
  @Nullable Subscription remove(Kind kind, Topic topic) {
    Subscription ended = of(kind).remove(topic);
    if (ended != null) {
      bytes -= SUBSCRIPTION_BYTES + topic.length;
    }
    return ended;
  }

  @Override
  public long memoryBytes() {
    return bytes;
  }

  @Override
  public int channels() {
    return of(Kind.CHANNEL).size();
  }

  @Override
  public boolean isOnlyTo(String channel) {
    if (channels() != 1) {
      return false;
    }
    Topic topic = of(Kind.CHANNEL).keySet().iterator().next();
    return topic.length == channel.length()
        && channel.equals(
            new String(Memory.bytes(topic.name, topic.length), StandardCharsets.ISO_8859_1));
  }

  @Override
  public int patterns() {
    return of(Kind.PATTERN).size();
  }

  @Override
  public int shardChannels() {
    return of(Kind.SHARD_CHANNEL).size();
  }
}
