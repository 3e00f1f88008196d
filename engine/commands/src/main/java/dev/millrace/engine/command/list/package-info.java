/** The list commands, including the blocking ones. */
@NullMarked
package dev.millrace.engine.command.list;

import org.jspecify.annotations.NullMarked;
