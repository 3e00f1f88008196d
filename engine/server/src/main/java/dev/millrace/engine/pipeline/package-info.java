/**
 * The path from the I/O threads to the replication stream: the request ring, the executor, the
 * dispatcher, the stream writer, and the gate that holds replies until their writes are durable.
 *
 * <p>One executor loop iteration ("round") runs about 256 commands. {@code LookAhead} prefetches
 * their data. Replies are written to pooled off-heap buffers, except that large strings are sent
 * without copying (decision 0025). Each connection is flushed once per round.
 *
 * <p>The writes of a command or transaction are appended to the replication stream once. Several
 * writes are wrapped in MULTI/EXEC, and a SELECT is added if the database changes. The ring that
 * notifies the stream's consumers carries offsets, not bytes.
 */
@NullMarked
package dev.millrace.engine.pipeline;

import org.jspecify.annotations.NullMarked;
