/**
 * The replication stream on disk: segments, ledger, journal, recovery, retention, transfer and the
 * resync decision. Handles only bytes and offsets, not Redis commands.
 *
 * <p>{@code Retention} and {@code FileChecks} are here, not in the subpackages, because they use
 * the package-private state of segments.
 */
@NullMarked
package dev.millrace.aof;

import org.jspecify.annotations.NullMarked;
