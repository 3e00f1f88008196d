/** RedisBloom-compatible Bloom filters, stored as values in the dataset. */
@NullMarked
package dev.millrace.engine.bloom;

import org.jspecify.annotations.NullMarked;
