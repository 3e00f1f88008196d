/** Compresses the segments that a restart does not need. */
@NullMarked
package dev.millrace.aof.compression;

import org.jspecify.annotations.NullMarked;
