/**
 * The wiring of one server. {@code Subsystems} builds the entries of the other packages, each from
 * those before it; {@code CommandGroups} lists all commands, and {@code Rounds} all other work of
 * the executor. {@code Server} starts and stops the whole, and {@code MillraceServer} is the main
 * class.
 */
@NullMarked
package dev.millrace.engine.server;

import org.jspecify.annotations.NullMarked;
