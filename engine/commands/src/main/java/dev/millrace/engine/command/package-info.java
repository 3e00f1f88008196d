/**
 * Command declarations ({@link dev.millrace.engine.command.Command}), their execution context
 * ({@link dev.millrace.engine.command.Call}), and the command groups, one class per data type.
 *
 * <p>A command is propagated verbatim if replaying it has the same effect, and is rewritten
 * otherwise. For example, a TTL is propagated as an absolute time, so that it is the same on every
 * replica. {@code KeyWaiters} tracks clients blocked on keys (BLPOP, XREAD BLOCK) and serves them
 * after each command or transaction.
 */
@NullMarked
package dev.millrace.engine.command;

import org.jspecify.annotations.NullMarked;
