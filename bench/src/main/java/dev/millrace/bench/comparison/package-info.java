/**
 * Code shared by {@code bench/side-by-side} and {@code bench/latency}: server selection, CPU
 * pinning, and computing ratios from samples.
 */
@NullMarked
package dev.millrace.bench.comparison;

import org.jspecify.annotations.NullMarked;
