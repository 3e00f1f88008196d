/**
 * Replaces a replica's dataset. A {@code FullSync}, like a {@code rollback/Rollback}, loads an
 * {@code IncomingDataset} on the link's thread, and {@code DatasetSwitch} then puts it in place of
 * the {@code LiveDataset}.
 */
@NullMarked
package dev.millrace.engine.following.sync;

import org.jspecify.annotations.NullMarked;
