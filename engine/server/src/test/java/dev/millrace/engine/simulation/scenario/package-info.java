/**
 * Scenarios and checks for the simulation of real servers. {@code ServerScenario} is the entry
 * point: it draws random {@code Settings}, runs a {@code Workload}, {@code Faults} and an {@code
 * Operator} concurrently, and finishes with the checks in {@code Ending}. {@code Witness}, {@code
 * Monitor} and {@code ResyncRules} check continuously. Each check lists the {@code Event}s that
 * weaken the documented guarantee.
 */
@NullMarked
package dev.millrace.engine.simulation.scenario;

import org.jspecify.annotations.NullMarked;
