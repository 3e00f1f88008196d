/**
 * Checks the files of an AOF that is not open, and tells what a crash has left from corruption. A
 * start and the tools share these rules.
 */
@NullMarked
package dev.millrace.aof.check;

import org.jspecify.annotations.NullMarked;
