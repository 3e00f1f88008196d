/**
 * Sketches with the commands and RDB formats of Redis 8.8: Bloom filters, cuckoo filters, count-min
 * sketches, top-k lists and t-digests.
 *
 * <p>Each has a {@code …Type}, which stores it, and {@code …Commands}. Begin with {@code Layout}
 * and {@code SketchType}, which all five share.
 */
@NullMarked
package dev.millrace.engine.bloom;

import org.jspecify.annotations.NullMarked;
