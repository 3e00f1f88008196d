/**
 * Code shared by the benchmarks that compare servers: server selection, CPU pinning, and computing
 * ratios from samples.
 */
@NullMarked
package dev.millrace.bench.comparison;

import org.jspecify.annotations.NullMarked;
