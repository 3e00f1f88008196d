/**
 * Zstandard support: native library loading and the seekable format. Independent of the AOF and of
 * the storage location.
 */
@NullMarked
package dev.millrace.aof.zstd;

import org.jspecify.annotations.NullMarked;
