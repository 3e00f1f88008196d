/** The plugin interface through which other modules add features to the server. */
@NullMarked
package dev.millrace.engine.part;

import org.jspecify.annotations.NullMarked;
