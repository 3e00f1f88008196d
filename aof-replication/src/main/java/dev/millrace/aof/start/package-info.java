/** Produces the files with which an AOF begins: at a start, after a full sync, or by a rollback. */
@NullMarked
package dev.millrace.aof.start;

import org.jspecify.annotations.NullMarked;
