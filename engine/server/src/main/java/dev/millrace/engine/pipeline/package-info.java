/**
 * From the I/O threads to the stream: the request ring, the executor that runs every command, the
 * dispatcher's rules, the stream's writer and the gate that holds replies back until they are
 * durable.
 *
 * <p>A round is 256 commands or a little more. {@code LookAhead} prefetches their buckets, entries
 * and members. A reply is written to pooled off-heap buffers, except that a large string is sent
 * from where it is stored (decision 0025); each connection is flushed once per round. The effects
 * of a unit are appended once, with SELECT where the database changes and MULTI/EXEC around more
 * than one. The stream ring carries offsets, not bytes.
 */
@NullMarked
package dev.millrace.engine.pipeline;

import org.jspecify.annotations.NullMarked;
