/**
 * The command pipeline. I/O threads queue requests in {@code RequestRing}. In each round of the
 * {@code ExecutorLoop}, {@code ClientTurns} chooses the clients, and {@code BatchRunner} runs their
 * commands through {@code Dispatcher}. Their writes go to {@code ReplicationStream}, and {@code
 * ReplyGate} holds their replies until the writes are durable.
 *
 * <p>One executor loop iteration ("round") runs about 256 commands. {@code LookAhead} prefetches
 * their data. Replies are written to pooled off-heap buffers, except that large strings are sent
 * without copying (decision 0025). Each connection is flushed once per round.
 *
 * <p>Each command or transaction appends all its writes to the replication stream together. Several
 * writes are wrapped in MULTI/EXEC, and a SELECT is added if the database changes. The threads that
 * consume the stream are notified of the new offset; the notification carries no data.
 */
@NullMarked
package dev.millrace.engine.pipeline;

import org.jspecify.annotations.NullMarked;
