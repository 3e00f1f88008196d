/**
 * Starts real servers as child processes, queries them and reads their OS statistics. Shared by
 * {@code bench/side-by-side}, {@code bench/latency}, {@code bench/memory} and {@code
 * bench/replication}.
 */
@NullMarked
package dev.millrace.bench.servers;

import org.jspecify.annotations.NullMarked;
