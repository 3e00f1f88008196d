/**
 * Pub/Sub channels, patterns and subscribers, plus keyspace notifications and MONITOR, which use
 * the same delivery path.
 */
@NullMarked
package dev.millrace.engine.pubsub;

import org.jspecify.annotations.NullMarked;
