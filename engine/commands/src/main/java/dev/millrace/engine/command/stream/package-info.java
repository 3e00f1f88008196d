/** The stream commands: entries, ranges, blocking reads and consumer groups. */
@NullMarked
package dev.millrace.engine.command.stream;

import org.jspecify.annotations.NullMarked;
