package dev.millrace.engine.snapshot;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** Generates random writes to a few values of every type, covering every kind of mutation. */
final class SlicedValueCommands {
  /**
   * The first letter of a key tells its type: v = string, l = list, h = hash, e = hash with
   * expiring fields, s = set, z = sorted set, x = stream.
   */
  static final String KINDS = "vlheszx";

  static final int KEYS_PER_KIND = 2;
  static final int MEMBERS = 500;
  private static final int STRING_BYTES = 400_000;

  private final SplittableRandom random;
  private final boolean expiresFields;
  private long lastId;

  /**
   * Creates a command generator.
   *
   * @param expiresFields whether commands may set a TTL on hash fields. Redis 7.0 cannot load such
   *     a dataset.
   */
  SlicedValueCommands(SplittableRandom random, boolean expiresFields) {
    this.random = random;
    this.expiresFields = expiresFields;
  }

  /**
   * Returns commands that make every value large enough for a snapshot to save it in several steps.
   */
  List<List<Object>> refill() {
    List<List<Object>> all = new ArrayList<>();
    for (int i = 0; i < KEYS_PER_KIND; i++) {
      all.add(List.of("SETRANGE", "v" + i, STRING_BYTES, value()));
      all.add(members("RPUSH", "l" + i, 0, MEMBERS, "%s"));
      all.add(members("HSET", "h" + i, 0, MEMBERS, "%s", "w".repeat(70)));
      all.add(members("HSET", "e" + i, 0, MEMBERS, "%s", "w".repeat(70)));
      all.add(members("SADD", "s" + i, 0, MEMBERS, "%s"));
      all.add(members("ZADD", "z" + i, 0, MEMBERS, "1", "%s"));
      for (int group = 0; group < 2; group++) {
        all.add(List.of("XGROUP", "CREATE", "x" + i, "g" + group, 0, "MKSTREAM"));
      }
      for (int entry = 0; entry < MEMBERS; entry++) {
        all.add(List.of("XADD", "x" + i, id(++lastId), "f", "w".repeat(200)));
        if (entry % 20 == 0) {
          all.add(List.of("XREADGROUP", "GROUP", "g0", consumer(), "STREAMS", "x" + i, ">"));
        }
      }
      all.add(List.of("XREADGROUP", "GROUP", "g1", consumer(), "STREAMS", "x" + i, ">"));
      for (int field = 0; field < 20; field++) {
        all.add(expireField("e" + i));
      }
    }
    return all;
  }

  List<Object> next() {
    if (random.nextInt(60) == 0) {
      return wholeKey();
    }
    return switch (random.nextInt(12)) {
      case 0, 1 -> string(key('v'));
      case 2, 3, 4 -> list(key('l'));
      case 5 -> hash(key('h'));
      case 6 -> random.nextBoolean() ? hash(key('e')) : expireField(key('e'));
      case 7 -> random.nextBoolean() ? set(key('s')) : sortedSet(key('z'));
      case 8, 9 -> streamEntries(key('x'));
      default -> streamGroups(key('x'), "g" + random.nextInt(2));
    };
  }

  private String key(char kind) {
    return kind + Integer.toString(random.nextInt(KEYS_PER_KIND));
  }

  private String member() {
    return "m" + random.nextInt(MEMBERS);
  }

  private String consumer() {
    return "c" + random.nextInt(4);
  }

  private static String id(long number) {
    return number / 3 + "-" + number % 3;
  }

  private String recentId() {
    return id(Math.max(1, lastId - random.nextInt(KEYS_PER_KIND * MEMBERS)));
  }

  /**
   * Returns a random value, usually a short one. A few values have up to 12 KB, enough to exceed a
   * list node or to span several memory pages.
   */
  private String value() {
    return random.nextInt(10) + "x".repeat(random.nextInt(random.nextInt(12) == 0 ? 12_000 : 30));
  }

  private List<Object> randomMembers(String command, String key, Object... pattern) {
    return members(command, key, random.nextInt(MEMBERS), 1 + random.nextInt(12), pattern);
  }

  private static List<Object> members(
      String command, String key, int first, int count, Object... pattern) {
    List<Object> all = new ArrayList<>(List.of(command, key));
    for (int i = first; i < first + count; i++) {
      for (Object part : pattern) {
        all.add(part.equals("%s") ? "m" + i : part);
      }
    }
    return all;
  }

  private List<Object> string(String key) {
    int offset = random.nextInt(STRING_BYTES + 20_000);
    long acrossPages = 8L * 4096 * random.nextInt(1, 90) - 5;
    return switch (random.nextInt(6)) {
      case 0 -> List.of("APPEND", key, value().repeat(4));
      case 1, 2 -> List.of("SETRANGE", key, offset, value());
      case 3, 4 -> List.of("SETBIT", key, 8L * offset, 1);
      default ->
          List.of(
              "BITFIELD", key, "INCRBY", "u16", acrossPages, 0x8181, "SET", "u8", 8L * offset, 77);
    };
  }

  private List<Object> list(String key) {
    String end = random.nextBoolean() ? "L" : "R";
    int most = random.nextInt(8) == 0 ? MEMBERS / 2 : 10;
    return switch (random.nextInt(11)) {
      case 0, 1 -> randomMembers(end + "PUSH", key, "%s");
      case 2 -> List.of(end + "POP", key, random.nextInt(12));
      case 3, 4 -> List.of("LSET", key, random.nextInt(-MEMBERS, MEMBERS), value());
      case 5, 6 ->
          List.of("LINSERT", key, random.nextBoolean() ? "AFTER" : "BEFORE", member(), value());
      case 7, 8 -> List.of("LREM", key, random.nextInt(-1, 2), member());
      case 9 -> List.of("LMOVE", key, key('l'), "LEFT", random.nextBoolean() ? "LEFT" : "RIGHT");
      default -> List.of("LTRIM", key, random.nextInt(most), -1 - random.nextInt(most));
    };
  }

  private List<Object> hash(String key) {
    return random.nextBoolean()
        ? randomMembers("HDEL", key, "%s")
        : randomMembers("HSET", key, "%s", value());
  }

  private List<Object> expireField(String key) {
    return expiresFields && random.nextInt(5) > 0
        ? List.of("HPEXPIRE", key, random.nextInt(1, 2000), "FIELDS", 1, member())
        : List.of("HPERSIST", key, "FIELDS", 1, member());
  }

  private List<Object> set(String key) {
    return switch (random.nextInt(4)) {
      case 0 -> randomMembers("SADD", key, "%s");
      case 1 -> randomMembers("SREM", key, "%s");
      case 2 -> List.of("SMOVE", key, key('s'), member());
      default -> List.of("SPOP", key, random.nextInt(MEMBERS));
    };
  }

  private List<Object> sortedSet(String key) {
    return switch (random.nextInt(4)) {
      case 0 -> randomMembers("ZADD", key, random.nextInt(20), "%s");
      case 1 -> randomMembers("ZREM", key, "%s");
      case 2 -> List.of("ZPOPMIN", key, random.nextInt(20));
      default -> List.of("ZREMRANGEBYRANK", key, random.nextInt(MEMBERS), random.nextInt(MEMBERS));
    };
  }

  private List<Object> streamEntries(String key) {
    return switch (random.nextInt(10)) {
      case 0 ->
          List.of(
              "XTRIM",
              key,
              "MAXLEN",
              random.nextBoolean() ? "~" : "=",
              random.nextInt(MEMBERS / 2, 2 * MEMBERS));
      case 1, 2, 3 -> List.of("XDEL", key, recentId(), recentId());
      case 4 -> List.of("XDELEX", key, "DELREF", "IDS", 1, recentId());
      case 5 -> List.of("XADD", key, "MAXLEN", MEMBERS - 20, id(++lastId), "f", value());
      default -> List.of("XADD", key, id(++lastId), "f", value());
    };
  }

  private List<Object> streamGroups(String key, String group) {
    return switch (random.nextInt(12)) {
      case 0 -> List.of("XREADGROUP", "GROUP", group, consumer(), "COUNT", 9, "STREAMS", key, ">");
      case 1 ->
          List.of("XREADGROUP", "GROUP", group, consumer(), "COUNT", 9, "STREAMS", key, recentId());
      case 2 ->
          List.of(
              "XREADGROUP",
              "GROUP",
              group,
              consumer(),
              "COUNT",
              3,
              "CLAIM",
              0,
              "STREAMS",
              key,
              ">");
      case 3, 4, 5 -> List.of("XACK", key, group, recentId(), recentId(), recentId());
      case 6 -> List.of("XAUTOCLAIM", key, group, consumer(), 0, recentId(), "COUNT", 5);
      case 7, 8 -> List.of("XCLAIM", key, group, consumer(), 0, recentId(), recentId(), "FORCE");
      case 9 -> List.of("XNACK", key, group, "FAIL", "IDS", 1, recentId());
      case 10 -> List.of("XGROUP", "SETID", key, group, recentId());
      default ->
          random.nextInt(4) == 0
              ? List.of("XGROUP", "DESTROY", key, group)
              : List.of("XGROUP", "DELCONSUMER", key, group, consumer());
    };
  }

  private List<Object> wholeKey() {
    char kind = KINDS.charAt(random.nextInt(KINDS.length()));
    String key = key(kind);
    return switch (random.nextInt(12)) {
      case 0, 1 -> List.of("DEL", key);
      case 2, 3, 4 -> List.of("RENAME", key, key(kind));
      case 5, 6 -> List.of("COPY", key, key(kind), "REPLACE");
      case 7 -> List.of("MOVE", key, 1);
      case 8 -> random.nextInt(3) == 0 ? List.of("FLUSHALL", "ASYNC") : List.of("PERSIST", key);
      case 9 -> List.of("PEXPIRE", key, 1_000_000_000);
      default -> List.of("PEXPIRE", key, random.nextInt(1, 100));
    };
  }
}
