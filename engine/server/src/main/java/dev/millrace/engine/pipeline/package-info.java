/**
 * The path from the I/O threads to the replication stream: the request ring, the executor, the
 * dispatcher, the stream writer, and the gate that holds replies until their writes are durable.
 *
 * <p>A round runs about 256 commands. {@code LookAhead} prefetches their buckets, entries and
 * members. Replies are written to pooled off-heap buffers, except that large strings are sent
 * without copying (decision 0025); each connection is flushed once per round. A unit's effects are
 * appended once, with a SELECT if the database changes and wrapped in MULTI/EXEC if there are
 * several. The stream ring carries offsets, not bytes.
 */
@NullMarked
package dev.millrace.engine.pipeline;

import org.jspecify.annotations.NullMarked;
