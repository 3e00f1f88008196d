/**
 * The commands that report on the keys and writes in an AOF or a backup: {@code history}, {@code
 * aof keys} and {@code aof top}.
 */
@NullMarked
package dev.millrace.tools.analysis;

import org.jspecify.annotations.NullMarked;
