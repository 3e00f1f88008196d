/**
 * Change data capture: exposes the AOF as a Redis Stream, in which each change has its replication
 * offset as its ID.
 *
 * <p>The entry point is {@link dev.millrace.engine.changes.ChangeStream}. It materializes the
 * changes that a command needs in a private stream and runs the server's ordinary stream command on
 * that, so consumer groups, options and errors behave as in Redis.
 */
@NullMarked
package dev.millrace.engine.changes;

import org.jspecify.annotations.NullMarked;
