/**
 * Runs real Sentinels in the simulated world with models of stock servers, because Redis itself
 * cannot run there. {@code Promises} checks every election, also in {@code SentinelSimulationTest}.
 *
 * <p>The model of Redis answers on the simulated sockets. In {@code StockServersSimulationTest},
 * three or five real Sentinels watch one or two groups of such servers, through one-way partitions,
 * crashes at a vote, clock drift, new addresses and failing DNS. Elections are checked as the
 * package {@code simulation.failover} describes, and all must agree once the faults end.
 *
 * <p>{@code ReturningServersTest} adds former masters and unrelated servers.
 */
@NullMarked
package dev.millrace.engine.sentinel.simulation;

import org.jspecify.annotations.NullMarked;
