/**
 * Runs any server as a child process, also behind a slow link, for the demo, the benchmarks and the
 * tests.
 */
@NullMarked
package dev.millrace.process;

import org.jspecify.annotations.NullMarked;
