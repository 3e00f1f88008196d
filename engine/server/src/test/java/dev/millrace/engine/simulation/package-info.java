/**
 * Real servers in virtual time. {@code machine} and {@code disk} are the simulated world; {@code
 * scenario} and {@code failover} inject faults into it and check the outcome.
 */
@NullMarked
package dev.millrace.engine.simulation;

import org.jspecify.annotations.NullMarked;
