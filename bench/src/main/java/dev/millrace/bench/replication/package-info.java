/**
 * Replication and snapshot benchmarks that run Millrace and Redis in turn. Run them with {@code
 * bench/replication}.
 */
@NullMarked
package dev.millrace.bench.replication;

import org.jspecify.annotations.NullMarked;
