package dev.millrace.bench.replication;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.servers.PlainClient;
import java.util.List;
import java.util.random.RandomGenerator;

/** The loads of a {@link CatchUp} that counts writes. Each has one kind of write. */
enum WriteKind {
  SET("SET", 1, "SET key:%012d %s"),
  EXPIRY("SET with an expiry", 1, "SET key:%012d %s EX 86400"),
  INCR("INCR, 1,000 keys", 1, "INCR n:%012d"),
  HASH("HSET", 1, "HSET h:%012d f%4$d %3$s"),
  ZSET("ZADD, 10 large sets", 1, "ZADD z:%012d %5$d m:%6$012d"),
  MULTI("MULTI of two", 2, "MULTI\nINCR c:%012d\nEXPIRE c:%1$012d 86400\nEXEC"),
  LIST("RPUSH and LPOP", 2, "RPUSH l:%012d %3$s %3$s\nLPOP l:%1$012d"),
  SADD("SADD and SREM", 2, "SADD s:%012d m%4$d %3$s\nSREM s:%1$012d %3$s"),
  STREAM("XADD, 1,000 capped streams", 1, "XADD x:%012d MAXLEN ~ 1000 * f %3$s");

  private static final String ELEMENT = ValueDraw.incompressible(20);

  final String title;

  /** The writes in one item. */
  final int writes;

  /**
   * A command per line. Its arguments are a key, a value, an element, a field, a score, a member.
   */
  private final String template;

  WriteKind(String title, int writes, String template) {
    this.title = title;
    this.writes = writes;
    this.template = template;
  }

  /** Encodes one item of this workload, for a dataset of so many strings. */
  List<String> item(RandomGenerator random, int strings, String value) {
    int keys =
        switch (this) {
          case SET, EXPIRY -> strings;
          case HASH, MULTI, LIST, SADD -> Math.ceilDiv(strings, 10);
          case INCR, STREAM -> 1000;
          case ZSET -> 10;
        };
    int field = random.nextInt(8);
    int score = random.nextInt(1_000_000);
    int member = random.nextInt(50_000);
    String lines = format(template, random.nextInt(keys), value, ELEMENT, field, score, member);
    return lines.lines().map(line -> PlainClient.command(line.split(" ", -1))).toList();
  }
}
