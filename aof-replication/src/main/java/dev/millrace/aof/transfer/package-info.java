/**
 * Sends base snapshots and AOF segments from disk to replicas, by sendfile or compressed on the
 * fly.
 *
 * <p>A {@code Transfer} is a state machine that does one bounded step per turn, and then says what
 * it must {@code Wait} for. {@code TransferScheduler} gives the turns, and {@code TransferRate}
 * applies the rate limit. Replicas that are current have priority in both.
 */
@NullMarked
package dev.millrace.aof.transfer;

import org.jspecify.annotations.NullMarked;
