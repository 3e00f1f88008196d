/**
 * The replication stream on disk: segments, ledger, journal, recovery, retention, transfer and the
 * resync decision. Handles only bytes and offsets, not Redis commands.
 */
@NullMarked
package dev.millrace.aof;

import org.jspecify.annotations.NullMarked;
