/** Decides which segments and bases are deleted, and when (law L3); start at {@code Retention}. */
@NullMarked
package dev.millrace.aof.retention;

import org.jspecify.annotations.NullMarked;
