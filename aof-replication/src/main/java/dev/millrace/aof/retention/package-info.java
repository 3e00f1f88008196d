/**
 * Classes that protect AOF segments from deletion while replicas or other readers need them (law
 * L3). Also defines the retention limits, some of which override that protection.
 */
@NullMarked
package dev.millrace.aof.retention;

import org.jspecify.annotations.NullMarked;
