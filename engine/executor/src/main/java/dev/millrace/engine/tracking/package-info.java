/** Invalidation messages for client-side caching (CLIENT TRACKING). */
@NullMarked
package dev.millrace.engine.tracking;

import org.jspecify.annotations.NullMarked;
