/** The one-line files in which a replica keeps state across restarts. */
@NullMarked
package dev.millrace.engine.following.state;

import org.jspecify.annotations.NullMarked;
