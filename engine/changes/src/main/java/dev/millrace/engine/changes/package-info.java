/**
 * Change data capture: exposes the AOF as a Redis Stream whose entry IDs are replication offsets.
 *
 * <p>The entry point is {@link dev.millrace.engine.changes.ChangeStream}. For each request it loads
 * the needed changes into a private stream, and then runs the server's ordinary stream command.
 * Consumer groups, options and errors therefore behave as in Redis.
 */
@NullMarked
package dev.millrace.engine.changes;

import org.jspecify.annotations.NullMarked;
