/** Idempotent retries: commands that run only once, however often a client resends them. */
@NullMarked
package dev.millrace.engine.command.once;

import org.jspecify.annotations.NullMarked;
