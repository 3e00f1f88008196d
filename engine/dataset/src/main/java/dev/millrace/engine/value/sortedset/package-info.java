/** The sorted set type and its RDB encodings. */
@NullMarked
package dev.millrace.engine.value.sortedset;

import org.jspecify.annotations.NullMarked;
