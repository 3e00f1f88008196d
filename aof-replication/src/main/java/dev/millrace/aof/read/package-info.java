/** Reads the stream from the segments, for replicas, replays and other readers. */
@NullMarked
package dev.millrace.aof.read;

import org.jspecify.annotations.NullMarked;
