package dev.millrace.engine.consensus.member;

import org.jspecify.annotations.Nullable;

/**
 * One client operation in a history.
 *
 * @param invoked the time of the request
 * @param returned the time of the reply; {@link Long#MAX_VALUE} if there was none, so the outcome
 *     is unknown
 * @param written the value written; null for a read
 * @param read the value read; null for a write or a missing key
 */
public record Operation(
    long invoked, long returned, @Nullable String written, @Nullable String read) {}
