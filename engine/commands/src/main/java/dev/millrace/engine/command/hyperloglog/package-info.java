/** The HyperLogLog commands, which estimate the cardinality of a set. */
@NullMarked
package dev.millrace.engine.command.hyperloglog;

import org.jspecify.annotations.NullMarked;
