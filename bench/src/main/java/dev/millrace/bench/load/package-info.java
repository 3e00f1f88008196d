/**
 * Load generators.
 *
 * <p>{@link dev.millrace.bench.load.LoadGenerator} is used to compare the throughput and latency of
 * servers. It runs a C program that checks every reply and uses less CPU than any of the servers.
 *
 * <p>{@link dev.millrace.bench.load.ClosedLoop} and {@link dev.millrace.bench.load.ConstantRate}
 * produce background load and measure latency at a fixed rate. They run in this JVM and only count
 * the replies. Unlike the C program they need no compiler, send a given value, and record a whole
 * histogram. {@code ConstantRate} spaces its requests evenly, and can be read and stopped while it
 * runs.
 *
 * <p>{@link dev.millrace.bench.load.PreparedRequests} sends any commands at full speed, for loads
 * that the templates of the others cannot express.
 */
@NullMarked
package dev.millrace.bench.load;

import org.jspecify.annotations.NullMarked;
