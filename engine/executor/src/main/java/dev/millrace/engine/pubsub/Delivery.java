package dev.millrace.engine.pubsub;

/** Which subscribers get a message. */
enum Delivery {
  /** All, even if that takes one beyond its output limit. */
  TO_ALL,

  /** Those whose unread output is well below their limits. */
  IF_ROOM
}
