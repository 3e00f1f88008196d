/** Writes the stream from the backlog into segments, and fsyncs them; start at {@code Journal}. */
@NullMarked
package dev.millrace.aof.append;

import org.jspecify.annotations.NullMarked;
