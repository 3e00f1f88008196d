/**
 * Deterministic Sentinel simulation: a single thread, virtual time, and one seed for all
 * randomness.
 */
@NullMarked
package dev.millrace.engine.sentinel.watch.simulated;

import org.jspecify.annotations.NullMarked;
