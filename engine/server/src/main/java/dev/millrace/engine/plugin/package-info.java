/** The plugin interface through which other modules add features to the server. */
@NullMarked
package dev.millrace.engine.plugin;

import org.jspecify.annotations.NullMarked;
