/**
 * Commands: how one is declared ({@link dev.millrace.engine.command.Command}), what it sees while
 * it runs ({@link dev.millrace.engine.command.Call}), and the groups of them, one class per data
 * type.
 *
 * <p>An effect is the request's own bytes where that is what the command did, and otherwise a
 * command encoded for it: an expiry enters the stream as an absolute time, so that every copy has
 * the same. Clients that wait for a key (BLPOP, XREAD BLOCK) are in {@code KeyWaiters}, and are
 * served after each unit.
 */
@NullMarked
package dev.millrace.engine.command;

import org.jspecify.annotations.NullMarked;
