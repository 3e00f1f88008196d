package dev.millrace.tools.demo;

import dev.millrace.tools.resp.InfoText;
import dev.millrace.tools.resp.RespConnection;
import java.io.IOException;

/**
 * The master's counters from INFO.
 *
 * @param fullSyncs the number of full syncs
 * @param partialSyncs the number of partial resyncs
 * @param backlogBytes stream bytes sent to replicas from memory
 * @param logBytes stream bytes sent to replicas from segment files
 * @param compressedBytes bytes sent on compressed links
 * @param lastResync the description of the last resync decision
 */
record Counters(
    long fullSyncs,
    long partialSyncs,
    long backlogBytes,
    long logBytes,
    long compressedBytes,
    String lastResync) {
  static Counters of(RespConnection master) throws IOException {
    InfoText stats = master.info("stats");
    InfoText replication = master.info("replication");
    return new Counters(
        stats.number("sync_full"),
        stats.number("sync_partial_ok"),
        replication.number("repl_bytes_from_backlog"),
        replication.number("repl_bytes_from_log"),
        replication.number("repl_compressed_sent_bytes"),
        replication.text("last_resync"));
  }
}
