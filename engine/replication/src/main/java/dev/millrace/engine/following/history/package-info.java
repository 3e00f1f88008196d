/**
 * Fetches the master's older segments for replicas that are away, so that they can resume from this
 * server after a failover. {@code HistoryFetch} decides when, and {@code SegmentFetcher} does it.
 */
@NullMarked
package dev.millrace.engine.following.history;

import org.jspecify.annotations.NullMarked;
