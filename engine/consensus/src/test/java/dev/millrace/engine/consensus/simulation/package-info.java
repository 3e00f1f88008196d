/** Simulates a group of real servers with the consensus plugin. Start with {@code Episodes}. */
@NullMarked
package dev.millrace.engine.consensus.simulation;

import org.jspecify.annotations.NullMarked;
