/**
 * RESP: requests are decoded in place in off-heap buffers, and replies are written directly into
 * off-heap buffers. This package has no command definitions; it resolves names through {@link
 * dev.millrace.engine.protocol.CommandLookup}.
 */
@NullMarked
package dev.millrace.engine.protocol;

import org.jspecify.annotations.NullMarked;
