/**
 * Dataset serialization: streaming RDB reading and writing, DUMP payloads, and the writer of
 * forkless snapshots. Independent of commands; the keyspace supplies raw entries.
 */
@NullMarked
package dev.millrace.engine.snapshot;

import org.jspecify.annotations.NullMarked;
