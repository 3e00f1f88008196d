/**
 * The checksums that prove bytes of an AOF intact, and the reports of bytes that are corrupt or in
 * doubt.
 */
@NullMarked
package dev.millrace.aof.integrity;

import org.jspecify.annotations.NullMarked;
