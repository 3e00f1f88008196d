/**
 * Simulation tests that run the real server code under random faults. {@code ServerScenario} is the
 * entry point. It picks a random configuration ({@code Settings}). It then runs client traffic
 * ({@code Workload}), fault injection ({@code Faults}) and admin commands ({@code Operator})
 * concurrently. {@code Scans}, {@code Consumers} and {@code Surges} bring about what random traffic
 * on a small dataset would not, and {@code Reach} requires that the default seeds get there.
 *
 * <p>{@code Witness}, {@code Monitor} and {@code ResyncRules} check the servers during the run, and
 * {@code Ending} checks them afterwards. Each check verifies a documented guarantee. It also lists
 * the {@code Event}s that weaken the guarantee, such as a full disk.
 */
@NullMarked
package dev.millrace.engine.simulation.scenario;

import org.jspecify.annotations.NullMarked;
