/**
 * Code shared by the benchmarks that compare servers: selecting and starting them, taking turns,
 * computing ratios from samples, and printing tables.
 */
@NullMarked
package dev.millrace.bench.comparison;

import org.jspecify.annotations.NullMarked;
