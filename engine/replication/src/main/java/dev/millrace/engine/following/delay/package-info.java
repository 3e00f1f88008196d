/**
 * A replica that applies its stream later, or only up to a limit. The entry point is {@code Delay}.
 */
@NullMarked
package dev.millrace.engine.following.delay;

import org.jspecify.annotations.NullMarked;
