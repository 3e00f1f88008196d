/** Inspects, verifies and truncates an AOF from outside its server, for {@code millrace aof}. */
@NullMarked
package dev.millrace.aof.repair;

import org.jspecify.annotations.NullMarked;
