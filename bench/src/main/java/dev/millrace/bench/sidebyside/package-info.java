/**
 * Black-box benchmarks that alternate between real Millrace and Redis processes. Run them with
 * {@code bench/side-by-side}.
 */
@NullMarked
package dev.millrace.bench.sidebyside;

import org.jspecify.annotations.NullMarked;
