/**
 * The replication stream on disk, and <b>PSYNC-AOF</b>, which serves a replica from it. This module
 * handles only bytes and offsets, not Redis commands.
 *
 * <ol>
 *   <li>The {@code append/Journal} writes the stream into segments, each named by its first offset.
 *   <li>A replica asks for an offset by {@code PSYNC}, and {@code resync/ResyncPolicy} decides
 *       between the backlog, the AOF and a full sync.
 *   <li>A {@code core/Pin} keeps the segments from that offset on.
 *   <li>A {@code transfer/Transfer} reads them from a {@code SegmentSource}, which verifies each
 *       first, and sends them by {@code files/Sendfile}.
 *   <li>Once the backlog holds the next byte, the transfer hands the replica over to it.
 * </ol>
 *
 * <p>Each package uses only those below it:
 *
 * <pre>
 *  transfer                               sends segments and bases to replicas
 *  SegmentedLog                           joins the jobs; the server's way in
 *  append    base    fetch    start       the jobs
 *  retention    read    compression
 *  check
 *  core                                   Catalog: segments, bases, pins, and their lock
 *  directory  ledger  resync  integrity  format  zstd  files
 * </pre>
 */
@NullMarked
package dev.millrace.aof;

import org.jspecify.annotations.NullMarked;
