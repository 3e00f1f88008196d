package dev.millrace.engine.cluster.migration;

import dev.millrace.engine.testing.RespClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Test data for slot migrations: values of all types, including a large hash. Digests show whether
 * a migration changed any value.
 */
final class Values {
  private static final int KEYS = 30;
  private static final int FIELDS = 200_000;
  private static final int FIELDS_AT_ONCE = 2_000;

  /** The key of the large hash, in a slot of the first master. */
  private static final String LARGE = "hash:0";

  private Values() {}

  static void fill(TwoMasters cluster) {
    for (int i = 0; i < KEYS; i++) {
      cluster.run("SET", "string:" + i, "v".repeat(i * i * i * 10));
      cluster.run("RPUSH", "list:" + i, "a", i, "b");
      cluster.run("SADD", "set:" + i, "a", i, "b");
      cluster.run("ZADD", "zset:" + i, "1.5", i, "-inf", "b");
      cluster.run("HSET", "hash:" + i, "f", i, "g", "b");
      cluster.run("XADD", "stream:" + i, "1-" + i, "f", i);
      cluster.run("PEXPIREAT", "list:" + i, 4_000_000_000_000L + i);
    }
    for (int i = 0; i < FIELDS; i += FIELDS_AT_ONCE) {
      List<Object> command = new ArrayList<>(List.of("HSET", LARGE));
      for (int field = i; field < i + FIELDS_AT_ONCE; field++) {
        command.add("field:" + field);
        command.add("value:" + field);
      }
      cluster.run(command.toArray());
    }
  }

  /**
   * Returns the keys that have changed.
   *
   * @param before an earlier result of {@link #digests}
   */
  static Map<String, String> changed(TwoMasters cluster, Map<String, String> before) {
    Map<String, String> now = digests(cluster);
    now.entrySet().removeAll(before.entrySet());
    return now;
  }

  /** Returns the digest and expiry time of every key. */
  static Map<String, String> digests(TwoMasters cluster) {
    Map<String, String> all = new TreeMap<>();
    for (String type : new String[] {"string", "list", "set", "zset", "hash", "stream"}) {
      for (int i = 0; i < KEYS; i++) {
        String key = type + ":" + i;
        RespClient owner = cluster.ownerOf(key).client();
        all.put(key, owner.text("DEBUG", "DIGEST-VALUE", key) + owner.text("PEXPIRETIME", key));
      }
    }
    return all;
  }
}
