/** Helpers for blocking commands, in addition to those in {@link dev.millrace.engine.command}. */
@NullMarked
package dev.millrace.engine.command.blocking;

import org.jspecify.annotations.NullMarked;
