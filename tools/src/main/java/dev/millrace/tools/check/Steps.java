package dev.millrace.tools.check;

/**
 * The procedures that a report can name. The table in docs/migrating.md lists each by this heading,
 * and links to its section there or in docs/reference/migrating.md.
 */
enum Steps {
  REPLICATION("By replication"),
  SENTINEL("Under Sentinel"),
  CLUSTER("A cluster"),
  RDB_FILE("By an RDB file"),
  IN_PLACE("In place"),
  BEFORE_REDIS_7("Redis 6.2");

  static final String PAGE = "docs/migrating.md";

  final String heading;

  Steps(String heading) {
    this.heading = heading;
  }
}
