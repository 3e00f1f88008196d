package dev.millrace.bench.replication;

import static dev.millrace.bench.servers.PlainClient.command;

import java.util.random.RandomGenerator;

/** The rows of a {@link Race}. */
enum RaceWorkload {
  SET("SET", 1, 1),
  EXPIRY("SET with an expiry", 1, 1),
  INCR("INCR, 1,000 keys", 1, 1),
  HASH("HSET", 1, 1),
  ZSET("ZADD, 10 large sets", 1, 1),
  MULTI("MULTI of two", 2, 4),
  LIST("RPUSH and LPOP", 2, 2),
  SADD("SADD and SREM", 2, 2),
  STREAM("XADD, 1,000 capped streams", 1, 1);

  static final int VALUE_BYTES = 64;
  private static final String VALUE = Contest.value(VALUE_BYTES);
  private static final String ELEMENT = Contest.value(20);
  private static final String DAY = "86400";

  final String title;

  /** The writes in one item. */
  final int writes;

  /** The commands in one item. */
  final int commands;

  RaceWorkload(String title, int writes, int commands) {
    this.title = title;
    this.writes = writes;
    this.commands = commands;
  }

  /** Encodes one item of this workload, for a dataset of so many strings. */
  String item(RandomGenerator random, int keys) {
    int collections = Math.ceilDiv(keys, 10);
    return switch (this) {
      case SET -> command("SET", name("key", random.nextInt(keys)), VALUE);
      case EXPIRY -> command("SET", name("key", random.nextInt(keys)), VALUE, "EX", DAY);
      case INCR -> command("INCR", name("n", random.nextInt(1000)));
      case HASH ->
          command("HSET", name("h", random.nextInt(collections)), "f" + random.nextInt(8), ELEMENT);
      case ZSET ->
          command(
              "ZADD",
              name("z", random.nextInt(10)),
              Integer.toString(random.nextInt(1_000_000)),
              name("m", random.nextInt(50_000)));
      case MULTI -> {
        String key = name("c", random.nextInt(collections));
        yield command("MULTI")
            + command("INCR", key)
            + command("EXPIRE", key, DAY)
            + command("EXEC");
      }
      case LIST -> {
        String key = name("l", random.nextInt(collections));
        yield command("RPUSH", key, ELEMENT, ELEMENT) + command("LPOP", key);
      }
      case SADD -> {
        String key = name("s", random.nextInt(collections));
        yield command("SADD", key, "m" + random.nextInt(8), ELEMENT)
            + command("SREM", key, ELEMENT);
      }
      case STREAM ->
          command(
              "XADD", name("x", random.nextInt(1000)), "MAXLEN", "~", "1000", "*", "f", ELEMENT);
    };
  }

  /** Pads the number to 12 digits, as in the keys of {@link ReplicaComparison#fill}. */
  private static String name(String prefix, int number) {
    String digits = Integer.toString(number);
    return prefix + ":" + "0".repeat(12 - digits.length()) + digits;
  }
}
