package dev.millrace.bench.latency;

import dev.millrace.bench.servers.PlainClient;
import java.io.IOException;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A server's background saves at one moment.
 *
 * @param rewrites AOF rewrites since its start
 * @param snapshots RDB snapshots since its start
 * @param inProgress whether one of either kind is running or scheduled
 */
record Saves(long rewrites, long snapshots, boolean inProgress) {
  /** Reads the section {@code persistence} of INFO. */
  static Saves of(Map<String, String> info) throws IOException {
    return new Saves(
        PlainClient.number(info, "aof_rewrites"),
        PlainClient.number(info, "rdb_saves"),
        Stream.of("aof_rewrite_in_progress", "aof_rewrite_scheduled", "rdb_bgsave_in_progress")
            .anyMatch(field -> "1".equals(info.get(field))));
  }

  /** Whether a save ran at any time since the {@code earlier} reading. */
  boolean anySince(Saves earlier) {
    return inProgress || !equals(earlier);
  }
}
