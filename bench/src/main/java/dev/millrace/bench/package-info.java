/**
 * Microbenchmarks of the hot paths, each compared with a standard alternative; run them with {@code
 * bench/micro}. A class or script in this module reproduces every published figure.
 *
 * <p>A state's fields are set by its {@code @Setup} method, which JMH calls first, so the classes
 * suppress {@code NullAway.Init}.
 */
@NullMarked
package dev.millrace.bench;

import org.jspecify.annotations.NullMarked;
