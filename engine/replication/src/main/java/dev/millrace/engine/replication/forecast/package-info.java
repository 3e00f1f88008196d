/**
 * Tells the operator whether replicas can still resume, and for how long. {@code LagWatch} does so
 * for connected replicas, and {@code AbsenceWatch} for absent ones. {@code OutageWindow} reports
 * how long any replica could stay away, from the busiest stretch of a {@code WriteHistory} that
 * {@code WriteSampler} fills.
 */
@NullMarked
package dev.millrace.engine.replication.forecast;

import org.jspecify.annotations.NullMarked;
