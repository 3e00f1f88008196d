/** Redis's glob patterns, for keys, channels, directives, commands and Sentinel's masters. */
@NullMarked
package dev.millrace.engine.glob;

import org.jspecify.annotations.NullMarked;
