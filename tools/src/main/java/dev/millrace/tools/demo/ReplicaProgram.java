package dev.millrace.tools.demo;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The replica's executable: Millrace or a stock redis-server.
 *
 * @param redis the stock server; null for Millrace
 * @param compresses whether the link uses zstd, which needs Millrace
 * @param isBehindRelay whether the master is the stock server too, with Millrace between them
 * @param takesBaseFirst whether the replica has an AOF and a slow link, which needs Millrace
 */
record ReplicaProgram(
    @Nullable StockRedis redis, boolean compresses, boolean isBehindRelay, boolean takesBaseFirst) {
  /** The role of the Millrace server that the replica follows. */
  String source() {
    return isBehindRelay ? "relay" : "master";
  }

  /** A description for the demo's output. */
  String title() {
    if (compresses) {
      return "Millrace, with repl-compression zstd and JSON values";
    }

    return redis == null
        ? "Millrace"
        : "redis-server " + redis.version() + ", " + redis.path() + ", unpatched";
  }

  /** A short name for the demo's output. */
  String name() {
    return redis == null ? "another Millrace" : "redis-server";
  }

  /**
   * Builds the command line.
   *
   * @param prefix a wrapper command with its arguments; empty for none
   * @param directives {@code redis.conf} directives, as {@code --name value}
   */
  List<String> command(List<String> prefix, List<String> directives) {
    if (redis == null) {
      List<String> all = new ArrayList<>(directives);
      all.addAll(List.of("--repl-compression", compresses ? "zstd" : "no"));
      return MillraceProgram.of(prefix, all);
    }
    List<String> command = new ArrayList<>(prefix);
    command.add(redis.path().toString());
    command.addAll(directives);
    return command;
  }
}
