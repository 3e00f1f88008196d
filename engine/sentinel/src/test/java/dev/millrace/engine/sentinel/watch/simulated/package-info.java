/**
 * Simulates what {@code SentinelSimulationTest} cannot: models of stock servers, five Sentinels,
 * two masters, host names, one-way partitions, and a check of every vote.
 */
@NullMarked
package dev.millrace.engine.sentinel.watch.simulated;

import org.jspecify.annotations.NullMarked;
