/**
 * Fetches the master's older segments: those that this replica has missed before a base that came
 * first ({@code BaseFirst}), and those that absent replicas need from it after a failover. {@code
 * HistoryFetch} decides when, and {@code SegmentFetcher} does it.
 */
@NullMarked
package dev.millrace.engine.following.history;

import org.jspecify.annotations.NullMarked;
