package dev.millrace.bench.replication;

import dev.millrace.bench.servers.Contender;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;

/**
 * The servers that Millrace is compared with.
 *
 * <p>Owned by: the benchmark's main thread.
 */
final class Peers {
  @Option(
      names = "--also",
      paramLabel = "TITLE=PATH",
      description = "An additional server that accepts redis-server's directives. Repeatable.")
  private List<String> also = List.of();

  /**
   * Returns Redis and the servers given with {@code --also}, or an empty list with {@code
   * --millrace-only}.
   */
  List<Contender> all(Contest contest) {
    List<Contender> all = new ArrayList<>(List.of(contest.redis()));
    for (String each : also) {
      try {
        all.add(Contender.parse(each));
      } catch (IllegalArgumentException e) {
        throw contest.usageError("--also " + e.getMessage());
      }
    }
    return contest.millraceOnly() ? List.of() : all;
  }
}
