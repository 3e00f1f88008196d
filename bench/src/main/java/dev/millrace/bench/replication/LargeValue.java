package dev.millrace.bench.replication;

import static dev.millrace.bench.comparison.Markdown.format;
import static dev.millrace.bench.servers.PlainClient.command;

import dev.millrace.bench.servers.PlainClient;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;

/** The large value types used in snapshot benchmarks, with the commands to fill and modify each. */
enum LargeValue {
  STRING,
  LIST,
  HASH,
  EXPIRING_HASH,
  SET,
  SORTED_SET,
  STREAM,
  BLOOM;

  /** The approximate size of one element. */
  static final int ELEMENT_BYTES = 1000;

  private static final String KEY = "large";
  private static final String ELEMENT = ValueDraw.incompressible(ELEMENT_BYTES - 10);
  private static final String DAY_SECONDS = "86400";
  private static final int CONSUMERS = 10;

  /** A NONSCALING Bloom filter takes 1.2 bytes per item at an error rate of 1 %. */
  private static final double BLOOM_ITEMS_PER_BYTE = 1 / 1.2;

  /**
   * Controls how many items {@link #fill} adds to a Bloom filter: two for every {@link
   * #ELEMENT_BYTES} bytes. That is enough to touch every memory page of the filter.
   */
  private static final int BLOOM_ITEMS_PER_ELEMENT = 2;

  String title() {
    return name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }

  /** Whether the server supports this value type. */
  boolean isSupportedBy(PlainClient client) throws IOException {
    String probe =
        switch (this) {
          case BLOOM -> "BF.ADD";
          case EXPIRING_HASH -> "HSETEX";
          default -> "SET";
        };
    return !client.pipeline(List.of(command(probe))).getFirst().startsWith("-ERR unknown command");
  }

  /** Creates the value. For a stream, every entry is also pending in a consumer group. */
  void fill(PlainClient client, long elements) throws IOException {
    if (this == BLOOM) {
      long capacity = (long) (elements * ELEMENT_BYTES * BLOOM_ITEMS_PER_BYTE);
      client.call("BF.RESERVE " + KEY + " 0.01 " + capacity + " NONSCALING");
    }
    client.fill(this == BLOOM ? BLOOM_ITEMS_PER_ELEMENT * elements : elements, this::add);
    if (this == STREAM) {
      client.call("XGROUP CREATE " + KEY + " group $");
      client.fill(elements, i -> claim(i, i));
    }
  }

  private String add(long element) {
    return switch (this) {
      case STRING -> command("APPEND", KEY, text(element));
      case LIST -> command("RPUSH", KEY, text(element));
      case HASH -> command("HSET", KEY, "f" + element, ELEMENT);
      case EXPIRING_HASH ->
          command("HSETEX", KEY, "EX", DAY_SECONDS, "FIELDS", "1", "f" + element, ELEMENT);
      case SET -> command("SADD", KEY, text(element));
      case SORTED_SET -> command("ZADD", KEY, Long.toString(element), text(element));
      case STREAM -> command("XADD", KEY, id(element), "f", ELEMENT);
      case BLOOM -> command("BF.ADD", KEY, Long.toString(element));
    };
  }

  /**
   * Returns the n-th write command. It modifies a random element or one end of the value, and keeps
   * the value's size roughly constant.
   */
  String write(long number, long elements, SplittableRandom random) {
    long element = random.nextLong(elements);
    String offset = Long.toString(element * ELEMENT_BYTES);
    int turn = (int) (number % 4);
    return switch (this) {
      case STRING ->
          switch (turn) {
            case 0 -> command("APPEND", KEY, "more");
            case 1 -> command("SETBIT", KEY, Long.toString(8 * element * ELEMENT_BYTES), "1");
            default -> command("SETRANGE", KEY, offset, "changed");
          };
      case LIST ->
          switch (turn) {
            case 0 -> add(element);
            case 1 -> command("LPOP", KEY);
            // Stay near the head, because LSET in the middle would mostly measure list traversal.
            default ->
                command(
                    "LSET", KEY, Long.toString(element % Math.min(elements / 2, 10_000)), ELEMENT);
          };
      case HASH, EXPIRING_HASH -> turn == 0 ? command("HDEL", KEY, "f" + element) : add(element);
      case SET -> turn == 0 ? command("SREM", KEY, text(element)) : add(element);
      case SORTED_SET -> command("ZINCRBY", KEY, "1000", text(element));
      case STREAM ->
          switch (turn) {
            case 0 -> command("XADD", KEY, "*", "f", ELEMENT);
            case 1 -> command("XDEL", KEY, id(element));
            case 2 -> command("XACK", KEY, "group", id(element));
            default -> claim(element, number);
          };
      case BLOOM -> add(random.nextLong());
    };
  }

  /**
   * Wraps XCLAIM in a script that returns a number, because {@link PlainClient} cannot read arrays.
   */
  private static String claim(long element, long consumer) {
    return command(
        "EVAL",
        "return #redis.call('XCLAIM', KEYS[1], 'group', ARGV[1], 0, ARGV[2], 'FORCE', 'JUSTID')",
        "1",
        KEY,
        "c" + consumer % CONSUMERS,
        id(element));
  }

  private static String id(long element) {
    return (element + 1) + "-0";
  }

  private static String text(long element) {
    return format("%010d", element) + ELEMENT;
  }
}
