/**
 * The framework for multi-server simulations: a single thread, virtual time, processes that can
 * crash at any point, and network partitions.
 */
@NullMarked
package dev.millrace.engine.simulation;

import org.jspecify.annotations.NullMarked;
