package dev.millrace.engine.pubsub;

import org.jspecify.annotations.Nullable;

/**
 * A channel, shard channel or pattern, with its subscribers in subscription order. It exists only
 * while it has subscribers. Its name is stored off-heap.
 *
 * <p>Owned by: executor thread.
 */
final class Topic {
  final long name;
  final int length;
  final long hash;

  /** The next topic in the same bucket of {@link TopicTable}. */
  @Nullable Topic nextInBucket;

  private @Nullable Subscription first;
  private @Nullable Subscription last;
  private int subscriberCount;

  Topic(long name, int length, long hash) {
    this.name = name;
    this.length = length;
    this.hash = hash;
  }

  @Nullable Subscription first() {
    return first;
  }

  int subscriberCount() {
    return subscriberCount;
  }

  void add(Subscription subscription) {
    subscription.previous = last;
    if (last == null) {
      first = subscription;
    } else {
      last.next = subscription;
    }
    last = subscription;
    subscriberCount++;
  }

  void remove(Subscription subscription) {
    Subscription before = subscription.previous;
    Subscription after = subscription.next;
    if (before == null) {
      first = after;
    } else {
      before.next = after;
    }
    if (after == null) {
      last = before;
    } else {
      after.previous = before;
    }
    subscriberCount--;
  }
}
