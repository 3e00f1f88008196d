/** Redis Streams: entries, consumer groups and pending entries, with their RDB encodings. */
@NullMarked
package dev.millrace.engine.value.stream;

import org.jspecify.annotations.NullMarked;
