package dev.millrace.bench.servers;

import java.io.IOException;
import java.util.Map;
import java.util.stream.Stream;

/**
 * One reading of a server's background save counters.
 *
 * @param rewrites the number of AOF rewrites since the server started
 * @param snapshots the number of RDB snapshots since the server started
 * @param inProgress whether a rewrite or snapshot is running or scheduled
 */
public record Saves(long rewrites, long snapshots, boolean inProgress) {
  /** Reads the section {@code persistence} of INFO. */
  public static Saves of(Map<String, String> info) throws IOException {
    return new Saves(
        PlainClient.number(info, "aof_rewrites"),
        PlainClient.number(info, "rdb_saves"),
        Stream.of("aof_rewrite_in_progress", "aof_rewrite_scheduled", "rdb_bgsave_in_progress")
            .anyMatch(field -> "1".equals(info.get(field))));
  }

  /** Whether a save ran at any time since the {@code earlier} reading. */
  public boolean anySince(Saves earlier) {
    return inProgress || !equals(earlier);
  }
}
