/** The handlers of MULTI, EXEC, DISCARD, WATCH and UNWATCH. */
@NullMarked
package dev.millrace.engine.command.transaction;

import org.jspecify.annotations.NullMarked;
