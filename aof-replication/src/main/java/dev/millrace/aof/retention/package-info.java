/**
 * The ways in which readers protect a part of the AOF from deletion (law L3), and the retention
 * limits that override this protection.
 */
@NullMarked
package dev.millrace.aof.retention;

import org.jspecify.annotations.NullMarked;
