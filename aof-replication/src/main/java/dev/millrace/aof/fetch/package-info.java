/** Copies older segments from one server's AOF to another's. */
@NullMarked
package dev.millrace.aof.fetch;

import org.jspecify.annotations.NullMarked;
