/**
 * Rewrites stored values as the ordinary commands that create them, for slot migration and for the
 * snapshot of the change stream.
 *
 * <p>Begin with {@code ValueParts}.
 */
@NullMarked
package dev.millrace.engine.rewrite;

import org.jspecify.annotations.NullMarked;
