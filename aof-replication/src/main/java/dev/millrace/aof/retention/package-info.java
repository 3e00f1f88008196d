/**
 * Pins and claims, with which readers protect a part of the AOF from deletion (law L3). Also
 * defines the retention limits, some of which override that protection.
 */
@NullMarked
package dev.millrace.aof.retention;

import org.jspecify.annotations.NullMarked;
