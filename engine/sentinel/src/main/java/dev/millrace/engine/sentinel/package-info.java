/**
 * Redis Sentinel: monitors servers and fails over a master that is down.
 *
 * <p>It is the same server without a dataset, with only the commands that are marked for it. Start
 * with the package {@code watch}, which makes all decisions on the executor thread. This package
 * provides real connections, the config file and user scripts.
 */
@NullMarked
package dev.millrace.engine.sentinel;

import org.jspecify.annotations.NullMarked;
