/**
 * Configuration: the declaration of every directive ({@link dev.millrace.engine.config.Config}),
 * loading from the file and the command line, and CONFIG GET, SET and REWRITE.
 */
@NullMarked
package dev.millrace.engine.config;

import org.jspecify.annotations.NullMarked;
