/**
 * Partial resyncs of whole servers: from the backlog, from the AOF or with the base first, and the
 * replica's catch-up.
 *
 * <p>Tests {@code aof.resync}, {@code engine.replication}, {@code engine.following.history} and
 * {@code engine.following.queue}.
 */
@NullMarked
package dev.millrace.engine.integration.resync;

import org.jspecify.annotations.NullMarked;
