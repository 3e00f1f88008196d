package dev.millrace.engine.acl;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.config.RedisVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The categories of commands, in the order in which Redis lists them. */
public final class Categories {
  /** The category names. */
  public static final List<String> ALL =
      List.of(
          "keyspace",
          "read",
          "write",
          "set",
          "sortedset",
          "list",
          "hash",
          "string",
          "bitmap",
          "hyperloglog",
          "geo",
          "stream",
          "pubsub",
          "admin",
          "fast",
          "slow",
          "blocking",
          "dangerous",
          "connection",
          "transaction",
          "scripting");

  /**
   * The ACL categories of Redis 8's modules and Valkey's Path Hashes. Most have no commands in
   * Millrace, but are accepted because existing ACL files use them.
   */
  private static final List<String> MODULE_CATEGORIES =
      List.of(
          "bloom", "cms", "cuckoo", "json", "pathhash", "search", "tdigest", "timeseries", "topk");

  private Categories() {}

  /** Returns a command's ACL categories in COMMAND INFO order, with module categories last. */
  public static List<String> of(Command command) {
    return Stream.concat(ALL.stream(), MODULE_CATEGORIES.stream())
        .filter(command.categories()::contains)
        .toList();
  }

  /** The categories listed by ACL CAT. */
  static List<String> listed(RedisVersion version) {
    List<String> listed = new ArrayList<>(ALL);
    if (!version.isRedis70()) {
      listed.add(listed.indexOf("string") + 1, "array");
    }
    return listed;
  }

  /** Whether this lower-case category name is valid in an ACL rule or in ACL CAT. */
  static boolean exists(String category, RedisVersion version) {
    return listed(version).contains(category)
        || (!version.isRedis70() && MODULE_CATEGORIES.contains(category));
  }
}
