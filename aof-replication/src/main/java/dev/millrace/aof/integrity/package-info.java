/** Checksums for verifying an AOF, and reports of confirmed or suspected corruption. */
@NullMarked
package dev.millrace.aof.integrity;

import org.jspecify.annotations.NullMarked;
