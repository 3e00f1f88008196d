package dev.millrace.engine.pubsub;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Subscriptions;
import dev.millrace.engine.glob.GlobPattern;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Tracks subscriptions and delivers messages. A message is encoded once and copied into each
 * subscriber's reply buffers, after its earlier replies. Publishing costs one lookup, one match per
 * pattern and one copy per subscriber, and does not allocate. A long message is a {@link
 * SharedMessage} instead.
 *
 * <p>Owned by: executor thread.
 */
public final class PubSub implements AutoCloseable {
  private final Outbox outbox;
  private final Map<Kind, TopicTable> topics = new EnumMap<>(Kind.class);
  private final Frame head = new Frame();
  private final Frame tail = new Frame();
  private final SharedMessage shared;

  // These fields hold the state of the current PUBLISH. A lambda that captured this state would be
  // allocated on every call.
  private final Consumer<Topic> patternVisitor = this::publishToPattern;
  private long channel;
  private int channelBytes;
  private Delivery delivery = Delivery.TO_ALL;
  private long shownOffset;
  private long receivers;

  private long skipped;

  /** Starts with no subscriptions. Channel names are allocated from {@code memory}. */
  public PubSub(SlabAllocator memory, Outbox outbox) {
    this.outbox = outbox;
    this.shared = new SharedMessage(memory);
    for (Kind kind : Kind.values()) {
      topics.put(kind, new TopicTable(memory));
    }
  }

  private TopicTable table(Kind kind) {
    return Objects.requireNonNull(topics.get(kind));
  }

  /** The number of channels with subscribers. */
  public int channels() {
    return table(Kind.CHANNEL).size();
  }

  /** The number of patterns with subscribers. */
  public int patterns() {
    return table(Kind.PATTERN).size();
  }

  /** The number of shard channels with subscribers. */
  public int shardChannels() {
    return table(Kind.SHARD_CHANNEL).size();
  }

  /** How often a subscriber did not get a message, because of {@link Delivery#IF_ROOM}. */
  public long skippedCount() {
    return skipped;
  }

  /** Whether any channel or pattern has a subscriber. */
  public boolean hasSubscribers() {
    return channels() + patterns() > 0;
  }

  /** Subscribes a client and sends the confirmation. */
  void subscribe(Client client, Kind kind, long name, int length) {
    Subscriber subscriber = (Subscriber) client.subscriptions();
    if (subscriber == null) {
      subscriber = new Subscriber(client);
      client.subscriptions(subscriber);
    }
    Topic topic = table(kind).findOrAdd(name, length, Memory.hash(name, length));
    if (!subscriber.of(kind).containsKey(topic)) {
      Subscription subscription = new Subscription(topic, subscriber);
      topic.add(subscription);
      subscriber.add(kind, subscription);
    }
    confirm(client, kind, kind.subscribed(), name, length);
  }

  /**
   * Unsubscribes a client from one channel. The confirmation is sent even if it was not subscribed.
   */
  void unsubscribe(Client client, Kind kind, long name, int length) {
    Topic topic = table(kind).find(name, length, Memory.hash(name, length));
    Subscriber subscriber = (Subscriber) client.subscriptions();
    Subscription ended =
        topic == null || subscriber == null ? null : subscriber.remove(kind, topic);
    if (ended != null) {
      ended.topic.remove(ended);
    }
    confirm(client, kind, kind.unsubscribed(), name, length);
    if (ended != null) {
      removeIfUnused(kind, ended.topic);
    }
  }

  /** Removes all of a client's subscriptions of one kind, with a confirmation for each. */
  void unsubscribeAll(Client client, Kind kind) {
    Subscriber subscriber = (Subscriber) client.subscriptions();
    if (subscriber == null || subscriber.of(kind).isEmpty()) {
      confirm(client, kind, kind.unsubscribed(), 0, -1);
      return;
    }
    List<Subscription> all = new ArrayList<>(subscriber.of(kind).values());
    for (Subscription ended : all) {
      subscriber.remove(kind, ended.topic);
      ended.topic.remove(ended);
      confirm(client, kind, kind.unsubscribed(), ended.topic.name, ended.topic.length);
      removeIfUnused(kind, ended.topic);
    }
  }

  /** A predicate on a channel or pattern. */
  @FunctionalInterface
  public interface ChannelTest {
    /** Whether the channel or pattern is allowed. */
    boolean allows(long name, int length, boolean isPattern);
  }

  /** Whether all of a client's subscriptions pass the test. */
  public boolean allSubscriptionsMatch(Client client, ChannelTest test) {
    Subscriber subscriber = (Subscriber) client.subscriptions();
    if (subscriber == null) {
      return true;
    }
    for (Kind kind : Kind.values()) {
      for (Topic topic : subscriber.of(kind).keySet()) {
        if (!test.allows(topic.name, topic.length, kind == Kind.PATTERN)) {
          return false;
        }
      }
    }
    return true;
  }

  /**
   * Unsubscribes all clients from each shard channel that the given predicate rejects, and notifies
   * those clients.
   */
  public void retainShardChannels(ChannelTest keep) {
    List<Topic> removed = new ArrayList<>();
    table(Kind.SHARD_CHANNEL)
        .forEach(topic -> {
          if (!keep.allows(topic.name, topic.length, false)) {
            removed.add(topic);
          }
        });
    for (Topic topic : removed) {
      while (topic.first() != null) {
        Subscription ended = topic.first();
        topic.remove(ended);
        ended.subscriber.remove(Kind.SHARD_CHANNEL, topic);
        Client client = ended.subscriber.client;
        confirm(
            client,
            Kind.SHARD_CHANNEL,
            Kind.SHARD_CHANNEL.unsubscribed(),
            topic.name,
            topic.length);
      }
      removeIfUnused(Kind.SHARD_CHANNEL, topic);
    }
  }

  /** Removes a client's subscriptions on disconnect or RESET. */
  public void forget(Client client) {
    Subscriber subscriber = (Subscriber) client.subscriptions();
    if (subscriber == null) {
      return;
    }
    for (Kind kind : Kind.values()) {
      for (Subscription ended : subscriber.of(kind).values()) {
        ended.topic.remove(ended);
        removeIfUnused(kind, ended.topic);
      }
    }
    client.subscriptions(null);
  }

  private void removeIfUnused(Kind kind, Topic topic) {
    if (topic.subscriberCount() == 0) {
      table(kind).remove(topic);
    }
  }

  /** Sends a subscribe or unsubscribe confirmation; a negative length means a null channel. */
  private void confirm(Client client, Kind kind, String what, long name, int length) {
    int protocol = client.reply().protocol();
    head.begin(3).protocol(protocol).bulk(what);
    if (length < 0) {
      head.nullBulk(protocol);
    } else {
      head.bulk(name, length);
    }
    head.integer(subscriptionCount(client, kind));
    outbox.send(client, head.address(), head.bytes());
    head.done();
  }

  /**
   * Returns the count for a confirmation. Channels and patterns are counted together, and shard
   * channels separately.
   */
  private static int subscriptionCount(Client client, Kind kind) {
    Subscriptions all = client.subscriptions();
    if (all == null) {
      return 0;
    }
    return kind == Kind.SHARD_CHANNEL ? all.shardChannels() : all.channels() + all.patterns();
  }

  /**
   * Sends a message to the subscribers of a channel and of all matching patterns.
   *
   * @return the number of deliveries
   */
  public long publish(long name, int length, long message, long messageBytes) {
    return publish(name, length, message, messageBytes, Delivery.TO_ALL, 0);
  }

  /** Publishes a message that may show the writes up to the offset {@code shown}. */
  long publish(long name, int length, long message, long messageBytes, Delivery how, long shown) {
    if (!hasSubscribers()) {
      return 0;
    }
    Topic topic = table(Kind.CHANNEL).find(name, length, Memory.hash(name, length));
    if (topic == null && patterns() == 0) {
      return 0;
    }
    try {
      beginMessage(name, length, message, messageBytes, how, shown);
      if (topic != null) {
        head.begin(3).bulk("message");
        deliver(topic);
      }
      if (patterns() > 0) {
        channel = name;
        channelBytes = length;
        table(Kind.PATTERN).forEach(patternVisitor);
      }
      return receivers;
    } finally {
      endMessage();
    }
  }

  /** As {@link #publish}, to a shard channel. */
  public long publishToShard(long name, int length, long message, long messageBytes) {
    return publishToShard(name, length, message, messageBytes, Delivery.TO_ALL, 0);
  }

  long publishToShard(
      long name, int length, long message, long messageBytes, Delivery how, long shown) {
    Topic topic = table(Kind.SHARD_CHANNEL).find(name, length, Memory.hash(name, length));
    if (topic == null) {
      return 0;
    }
    try {
      beginMessage(name, length, message, messageBytes, how, shown);
      head.begin(3).bulk("smessage");
      deliver(topic);
      return receivers;
    } finally {
      endMessage();
    }
  }

  private void beginMessage(
      long name, int length, long message, long messageBytes, Delivery how, long shown) {
    delivery = how;
    shownOffset = shown;
    receivers = 0;
    tail.beginPart().bulk(name, length);
    if (messageBytes < SharedMessage.BYTES_MIN) {
      tail.bulk(message, messageBytes);
    } else {
      shared.open(message, messageBytes);
    }
  }

  private void endMessage() {
    shared.close();
    head.done();
    tail.done();
  }

  private void publishToPattern(Topic pattern) {
    if (GlobPattern.matchesAll(pattern.name, pattern.length)
        || GlobPattern.matches(pattern.name, pattern.length, channel, channelBytes)) {
      head.begin(4).bulk("pmessage").bulk(pattern.name, pattern.length);
      deliver(pattern);
    }
  }

  private void deliver(Topic topic) {
    for (Subscription to = topic.first(); to != null; to = to.next) {
      Client client = to.subscriber.client;
      if (delivery == Delivery.IF_ROOM && outbox.isHalfFull(client)) {
        skipped++;
        continue;
      }
      client.unsent().shows(shownOffset);
      head.protocol(client.reply().protocol());
      if (shared.isOpen()) {
        outbox.sendMessage(client, head, tail, shared);
      } else {
        outbox.sendMessage(client, head.address(), head.bytes(), tail.address(), tail.bytes());
      }
      receivers++;
    }
  }

  /**
   * Visits the channels of the given kind whose names match a glob pattern. The visitor must not
   * modify subscriptions.
   */
  void visit(Kind kind, long pattern, int patternBytes, Consumer<Topic> visitor) {
    boolean everything = GlobPattern.matchesAll(pattern, patternBytes);
    table(kind)
        .forEach(topic -> {
          if (everything || GlobPattern.matches(pattern, patternBytes, topic.name, topic.length)) {
            visitor.accept(topic);
          }
        });
  }

  /** Visits all topics of a kind. The visitor must not modify subscriptions. */
  void visit(Kind kind, Consumer<Topic> visitor) {
    table(kind).forEach(visitor);
  }

  /** The number of subscribers to exactly this name. */
  int subscriberCount(Kind kind, long name, int length) {
    Topic topic = table(kind).find(name, length, Memory.hash(name, length));
    return topic == null ? 0 : topic.subscriberCount();
  }

  @Override
  public void close() {
    for (TopicTable table : topics.values()) {
      table.clear();
    }
    head.close();
    tail.close();
  }
}
