package dev.millrace.engine.pubsub;

/** The kinds of subscription, with their names in Redis's replies. */
enum Kind {
  CHANNEL("subscribe", "unsubscribe"),
  PATTERN("psubscribe", "punsubscribe"),
  SHARD_CHANNEL("ssubscribe", "sunsubscribe");

  private final String subscribed;
  private final String unsubscribed;

  Kind(String subscribed, String unsubscribed) {
    this.subscribed = subscribed;
    this.unsubscribed = unsubscribed;
  }

  /** The first element of the subscribe reply. */
  String subscribed() {
    return subscribed;
  }

  /** The first element of the unsubscribe reply. */
  String unsubscribed() {
    return unsubscribed;
  }
}
