/** The slow log and the latency monitor, with their commands. */
@NullMarked
package dev.millrace.engine.admin.latency;

import org.jspecify.annotations.NullMarked;
