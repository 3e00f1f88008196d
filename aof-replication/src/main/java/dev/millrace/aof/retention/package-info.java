/**
 * The pins and claims by which readers keep a part of the AOF (L3), and the limits that override
 * them.
 */
@NullMarked
package dev.millrace.aof.retention;

import org.jspecify.annotations.NullMarked;
