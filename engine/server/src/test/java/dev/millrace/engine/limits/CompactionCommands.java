package dev.millrace.engine.limits;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Generates random commands for every type and encoding. Replies are deterministic and independent
 * of hash table order, so two servers must give the same replies.
 */
final class CompactionCommands {
  /** A collection size that is too large for a snapshot to write in one step. */
  private static final int SLICED_MEMBERS = 8_400;

  private static final int MEMBERS = 600;
  private static final String KINDS = "vhszlx";

  private final SplittableRandom random;
  private long lastId;

  CompactionCommands(SplittableRandom random) {
    this.random = random;
  }

  /**
   * Returns commands that create a hash, a set and a sorted set. Each is too large for a snapshot
   * to write in one step.
   */
  List<List<Object>> slicedValues() {
    return List.of(
        members("HSET", "h0", SLICED_MEMBERS, 0, "%s", "v"),
        members("SADD", "s0", SLICED_MEMBERS, 0, "%s"),
        members("ZADD", "z0", SLICED_MEMBERS, 0, "1", "%s"));
  }

  List<Object> next() {
    return switch (random.nextInt(13)) {
      case 0, 1 -> string();
      case 2, 3 -> hash();
      case 4 -> set();
      case 5, 6 -> sortedSet();
      case 7, 8 -> list();
      case 9, 10, 11 -> stream();
      default -> random.nextInt(4) == 0 ? wholeKey() : string();
    };
  }

  private String key(char kind) {
    return kind + Integer.toString(random.nextInt(kind == 'v' ? 300 : 4));
  }

  private String member() {
    return "m" + random.nextInt(MEMBERS);
  }

  /**
   * Returns a random value. Most values are short, but some are too long for a listpack node or for
   * a slab.
   */
  private String value() {
    int maxLength = random.nextInt(60) == 0 ? 40_000 : random.nextBoolean() ? 200 : 10;
    return random.nextInt(10) + "x".repeat(random.nextInt(maxLength));
  }

  private List<Object> someMembers(String command, String key, Object... pattern) {
    return members(command, key, 1 + random.nextInt(80), random.nextInt(MEMBERS), pattern);
  }

  private static List<Object> members(
      String command, String key, int count, int first, Object... pattern) {
    List<Object> all = new ArrayList<>(List.of(command, key));
    for (int i = first; i < first + count; i++) {
      for (Object part : pattern) {
        all.add(part.equals("%s") ? "m" + i : part);
      }
    }
    return all;
  }

  private List<Object> string() {
    String key = key('v');
    return switch (random.nextInt(6)) {
      case 0, 1 -> List.of("SET", key, value());
      case 2 -> List.of("SET", key, value(), "PX", 1 + random.nextInt(5_000));
      case 3 -> List.of("APPEND", key, value());
      case 4 -> List.of("DEL", key);
      default -> List.of("GET", key);
    };
  }

  private List<Object> hash() {
    String key = key('h');
    return switch (random.nextInt(6)) {
      case 0 -> someMembers("HSET", key, "%s", "w".repeat(random.nextInt(64)));
      case 1 -> List.of("HSET", key, member(), value());
      case 2 -> someMembers("HDEL", key, "%s");
      case 3 -> List.of("HPEXPIRE", key, 1 + random.nextInt(5_000), "FIELDS", 1, member());
      case 4 -> List.of("HPTTL", key, "FIELDS", 1, member());
      default -> someMembers("HMGET", key, "%s");
    };
  }

  private List<Object> set() {
    return switch (random.nextInt(4)) {
      case 0 -> someMembers("SADD", key('s'), "%s");
      case 1 -> someMembers("SREM", key('s'), "%s");
      case 2 -> List.of("SADD", key('s'), random.nextInt(MEMBERS));
      default -> someMembers("SMISMEMBER", key('s'), "%s");
    };
  }

  private List<Object> sortedSet() {
    String key = key('z');
    int rank = random.nextInt(MEMBERS);
    return switch (random.nextInt(7)) {
      case 0, 1 -> someMembers("ZADD", key, random.nextInt(20), "%s");
      case 2 -> someMembers("ZREM", key, "%s");
      case 3 -> List.of("ZREMRANGEBYRANK", key, rank, rank + random.nextInt(20));
      case 4 -> List.of("ZRANK", key, member());
      case 5 -> List.of("ZREVRANGE", key, rank, rank + 100, "WITHSCORES");
      default -> List.of("ZRANGE", key, rank, rank + 100);
    };
  }

  private List<Object> list() {
    String key = key('l');
    String end = random.nextBoolean() ? "L" : "R";
    int index = random.nextInt(200);
    return switch (random.nextInt(9)) {
      case 0, 1 -> someMembers(end + "PUSH", key, "%s");
      case 2 -> List.of(end + "POP", key, random.nextInt(40));
      case 3 -> List.of("LSET", key, index, value());
      case 4 -> List.of("LINSERT", key, "AFTER", member(), value());
      case 5 -> List.of("LREM", key, 0, member());
      case 6 -> List.of("LTRIM", key, random.nextInt(20), -1 - random.nextInt(20));
      case 7 -> List.of("LRANGE", key, -index - 20, -index);
      default -> List.of("LRANGE", key, index, index + 20);
    };
  }

  private List<Object> stream() {
    String key = "x" + random.nextInt(2);
    String group = "g" + random.nextInt(3);
    String consumer = "c" + random.nextInt(5);
    long id = 1 + random.nextLong(lastId + 1);
    return switch (random.nextInt(16)) {
      case 0 -> List.of("XGROUP", "CREATE", key, group, 0, "MKSTREAM");
      case 1, 2 -> List.of("XREADGROUP", "GROUP", group, consumer, "STREAMS", key, ">");
      case 3 -> List.of("XACK", key, group, id, id + 1, id + 2);
      case 4 -> List.of("XAUTOCLAIM", key, group, consumer, 0, id, "COUNT", 5);
      case 5 -> List.of("XDEL", key, id, id + 1);
      case 6 -> List.of("XPENDING", key, group, id, "+", 50, consumer);
      case 7 -> List.of("XINFO", "STREAM", key, "FULL");
      case 8 ->
          switch (random.nextInt(12)) {
            case 0 -> List.of("XGROUP", "DESTROY", key, group);
            case 1 -> List.of("XGROUP", "DELCONSUMER", key, group, consumer);
            case 2 -> List.of("XTRIM", key, "MINID", id / 4);
            default -> List.of("XREVRANGE", key, id, "-", "COUNT", 20);
          };
      default -> List.of("XADD", key, ++lastId, "f", value());
    };
  }

  /**
   * Returns a random command that acts on a whole key, such as RENAME. Such a command may change a
   * key's type while compaction is partway through the key's value.
   */
  private List<Object> wholeKey() {
    char kind = KINDS.charAt(random.nextInt(KINDS.length()));
    String key = key(kind);
    return switch (random.nextInt(12)) {
      case 0 -> List.of("UNLINK", key);
      case 1, 2 -> List.of("RENAME", key, key(kind));
      case 3, 4 -> List.of("RENAME", key, "any");
      case 5 -> List.of("COPY", key, key(kind), "REPLACE");
      case 6 -> List.of("MOVE", key, 1);
      case 7 -> List.of("SWAPDB", 0, 1);
      case 8 -> List.of("PERSIST", key);
      case 9 -> random.nextInt(4) == 0 ? List.of("FLUSHDB", "ASYNC") : List.of("TYPE", key);
      default -> List.of("PEXPIRE", key, 1 + random.nextInt(50_000));
    };
  }
}
