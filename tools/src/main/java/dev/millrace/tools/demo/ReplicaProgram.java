package dev.millrace.tools.demo;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The replica's executable: a stock redis-server if available, otherwise Millrace.
 *
 * @param redis the stock server; null for Millrace
 * @param compresses whether the link uses zstd, which needs Millrace
 * @param wantsMillrace whether the user has asked for Millrace
 */
record ReplicaProgram(@Nullable StockRedis redis, boolean compresses, boolean wantsMillrace) {
  /** A description for the demo's output. */
  String title() {
    if (compresses) {
      return "Millrace, with repl-compression zstd and JSON values";
    }
    if (wantsMillrace) {
      return "Millrace";
    }
    return redis == null
        ? "Millrace, because redis-server was not found on this machine"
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
