package dev.millrace.engine.pubsub;

import org.jspecify.annotations.Nullable;

/** One client's subscription, as a node in its topic's linked list. Owned by: executor thread. */
final class Subscription {
  final Topic topic;
  final Subscriber subscriber;
  @Nullable Subscription previous;
  @Nullable Subscription next;

  Subscription(Topic topic, Subscriber subscriber) {
    this.topic = topic;
    this.subscriber = subscriber;
  }
}
