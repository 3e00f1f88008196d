/**
 * The wiring of one server. {@code Subsystems} builds the other packages' entry points in
 * dependency order, {@code CommandGroups} lists all commands, and {@code Rounds} lists the
 * executor's other work. {@code Server} starts and stops everything, and {@code MillraceServer} is
 * the main class.
 */
@NullMarked
package dev.millrace.engine.server;

import org.jspecify.annotations.NullMarked;
