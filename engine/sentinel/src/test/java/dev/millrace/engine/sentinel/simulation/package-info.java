/**
 * Runs real Sentinels in the simulated world with models of stock servers, because Redis itself
 * cannot run there. {@code Promises} checks every election, also in {@code SentinelSimulationTest}.
 */
@NullMarked
package dev.millrace.engine.sentinel.simulation;

import org.jspecify.annotations.NullMarked;
