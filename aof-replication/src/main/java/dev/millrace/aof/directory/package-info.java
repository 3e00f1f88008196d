/** Lists the files of an AOF directory, and opens its segments, whether plain or compressed. */
@NullMarked
package dev.millrace.aof.directory;

import org.jspecify.annotations.NullMarked;
