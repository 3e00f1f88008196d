/**
 * Latency and CPU time at given loads below saturation ({@code bench/latency}), and the delays of
 * Sentinels under a CPU quota ({@code bench/sentinel-quota}).
 */
@NullMarked
package dev.millrace.bench.latency;

import org.jspecify.annotations.NullMarked;
