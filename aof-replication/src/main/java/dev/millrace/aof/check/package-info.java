/**
 * Tells intact files from corrupt ones, and from what a crash has left: in an open AOF ({@code
 * FileChecks}), at a start, and for {@code millrace aof}.
 */
@NullMarked
package dev.millrace.aof.check;

import org.jspecify.annotations.NullMarked;
