/**
 * Simulates failovers of real servers. Sentinel and Cluster each supply a {@code
 * FailoverMechanism}, and run the seeds by extending {@code FailoverSimulation}.
 *
 * <p>A run builds a {@code Shard}, starts a {@code Writer} and plays {@code Incidents}, which
 * consist of {@code Faults}. Each {@code Member} reports the {@code Version} of its dataset. The
 * {@code Model} checks every promotion (safety), and {@code Recovery} checks that writes resume
 * (availability). Neither asks a server how old its data is, or whether it may be promoted.
 */
@NullMarked
package dev.millrace.engine.simulation.failover;

import org.jspecify.annotations.NullMarked;
