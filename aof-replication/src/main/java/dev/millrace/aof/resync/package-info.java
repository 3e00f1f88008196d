/** Decides whether a {@code PSYNC} is served from the backlog, from the AOF or by a full sync. */
@NullMarked
package dev.millrace.aof.resync;

import org.jspecify.annotations.NullMarked;
