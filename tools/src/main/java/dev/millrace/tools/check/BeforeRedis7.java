package dev.millrace.tools.check;

import java.util.Collection;

/** The findings about a source that is older than Redis 7.0. */
final class BeforeRedis7 {
  /** The format of Redis 7.0, and the oldest that Millrace writes. */
  static final int FIRST_LATER_RDB_VERSION = 10;

  private BeforeRedis7() {}

  static void reportWayBack(Report report) {
    report.add(
        Section.DIFFERENT,
        "way back",
        "going back needs Redis 7.0 or later. An older one cannot read Millrace's RDB files or AOF, and a full sync empties it, also behind a relay");
    report.add(
        Section.DIFFERENT,
        "replicas",
        "remove all replicas older than 7.0 at the cutover, the former master too: one could be promoted empty");
    report.steps(Steps.BEFORE_REDIS_7);
  }

  static void reportTtls(Report report) {
    report.add(
        Section.DIFFERENT,
        "expiries",
        "this version replicates TTLs, so keys written during the full sync expire later. Run BGREWRITEAOF after the cutover");
  }

  /** Names the users that may depend on the former default of {@code acl-pubsub-default}. */
  static void reportChannels(Collection<String> users, Report report) {
    report.list(
        Section.DIFFERENT,
        "ACL users",
        "a user whose rules name no channel loses Pub/Sub, which it has before Redis 7.0. Set acl-pubsub-default allchannels, or give &* to",
        users);
  }
}
