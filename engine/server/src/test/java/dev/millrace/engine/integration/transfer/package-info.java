/**
 * How a master sends its files to replicas: their order and forms, many at once, and faults on the
 * way.
 *
 * <p>Tests {@code aof.transfer} and {@code engine.replication}.
 */
@NullMarked
package dev.millrace.engine.integration.transfer;

import org.jspecify.annotations.NullMarked;
