/**
 * Full syncs on both ends: their channels and formats, interruptions, and what becomes of the
 * replica's former dataset.
 *
 * <p>Tests {@code engine.following.sync}, {@code engine.replication}, {@code engine.persistence}
 * and {@code engine.snapshot}.
 */
@NullMarked
package dev.millrace.engine.integration.fullsync;

import org.jspecify.annotations.NullMarked;
