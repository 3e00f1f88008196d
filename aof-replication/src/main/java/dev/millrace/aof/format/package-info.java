/** The names of an AOF's files, its manifest, and positions in its stream. */
@NullMarked
package dev.millrace.aof.format;

import org.jspecify.annotations.NullMarked;
