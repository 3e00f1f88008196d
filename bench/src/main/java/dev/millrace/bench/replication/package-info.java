/**
 * Replication and snapshot benchmarks that run Millrace and Redis in turn, with a stock replica.
 * Run them with {@code bench/replication}.
 */
@NullMarked
package dev.millrace.bench.replication;

import org.jspecify.annotations.NullMarked;
