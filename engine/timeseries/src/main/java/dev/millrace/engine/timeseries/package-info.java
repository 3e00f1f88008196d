/**
 * The {@code TS.*} commands of Redis 8.8. A write is propagated in a form that depends on no clock
 * and no default. The output of compaction rules is never propagated, because stock replicas
 * compute it themselves.
 */
@NullMarked
package dev.millrace.engine.timeseries;

import org.jspecify.annotations.NullMarked;
