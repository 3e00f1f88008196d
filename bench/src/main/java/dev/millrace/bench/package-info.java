/**
 * Microbenchmarks of the hot paths, each compared with a standard alternative. Run them with {@code
 * bench/micro}. Every published figure can be reproduced by a class or script in this module.
 *
 * <p>The JMH state classes suppress {@code NullAway.Init}, because they set their fields in a
 * {@code @Setup} method, which JMH calls first.
 */
@NullMarked
package dev.millrace.bench;

import org.jspecify.annotations.NullMarked;
