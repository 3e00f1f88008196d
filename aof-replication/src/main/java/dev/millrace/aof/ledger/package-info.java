/**
 * The ledger, which stores an AOF's metadata in Chronicle Queue: checksums, base snapshots,
 * replication IDs and resync decisions.
 */
@NullMarked
package dev.millrace.aof.ledger;

import org.jspecify.annotations.NullMarked;
