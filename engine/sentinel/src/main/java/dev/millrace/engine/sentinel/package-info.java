/**
 * Redis Sentinel: monitors servers and fails over a master that is down.
 *
 * <p>A Sentinel is the normal server process without a dataset, limited to the commands flagged for
 * Sentinel mode. Start with the package {@code watch}, which makes all decisions on the executor
 * thread. This package provides real connections, the config file and user scripts.
 */
@NullMarked
package dev.millrace.engine.sentinel;

import org.jspecify.annotations.NullMarked;
