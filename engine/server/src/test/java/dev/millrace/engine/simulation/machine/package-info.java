/**
 * A deterministic simulation that runs real servers on one thread, in virtual time, driven by one
 * seed. The entry point is {@link dev.millrace.engine.simulation.machine.World}.
 *
 * <p>Everything here is owned by the scheduler's thread, so nothing needs a lock.
 */
package dev.millrace.engine.simulation.machine;
