/**
 * Black-box benchmarks that measure real Millrace and Redis processes in turn. Run them with {@code
 * bench/side-by-side}.
 */
@NullMarked
package dev.millrace.bench.sidebyside;

import org.jspecify.annotations.NullMarked;
