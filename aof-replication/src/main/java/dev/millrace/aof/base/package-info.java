/** Writes and receives the snapshots that become bases. */
@NullMarked
package dev.millrace.aof.base;

import org.jspecify.annotations.NullMarked;
