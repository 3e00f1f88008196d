/** Compares the servers under real applications. Run it with {@code bench/applications}. */
@NullMarked
package dev.millrace.bench.applications;

import org.jspecify.annotations.NullMarked;
