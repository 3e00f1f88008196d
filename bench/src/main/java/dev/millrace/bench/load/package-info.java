/**
 * Load generators. {@link dev.millrace.bench.load.LoadGenerator} is for comparing throughput and
 * latency: it runs a C program that checks every reply and uses less CPU than any server. {@link
 * dev.millrace.bench.load.ClosedLoop} and {@link dev.millrace.bench.load.ConstantRate} are for
 * background load and for latency at a fixed rate: they run in this JVM and only count replies.
 */
@NullMarked
package dev.millrace.bench.load;

import org.jspecify.annotations.NullMarked;
