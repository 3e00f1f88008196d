/** Series off the heap: compressed chunks, labels and their index, rules, and the RDB format. */
@NullMarked
package dev.millrace.engine.timeseries.store;

import org.jspecify.annotations.NullMarked;
