/**
 * Scenarios and checks for the simulation of real servers. {@code ServerScenario} is the entry
 * point. It picks random {@code Settings}, and then runs a {@code Workload}, {@code Faults} and an
 * {@code Operator} concurrently.
 *
 * <p>{@code Witness}, {@code Monitor} and {@code ResyncRules} check the servers during the run, and
 * {@code Ending} checks them afterwards. Each check verifies a documented guarantee, and lists the
 * {@code Event}s under which that guarantee is weaker.
 */
@NullMarked
package dev.millrace.engine.simulation.scenario;

import org.jspecify.annotations.NullMarked;
