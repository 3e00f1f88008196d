package dev.millrace.bench.replication;

import static dev.millrace.bench.servers.PlainClient.command;

import java.util.List;
import java.util.random.RandomGenerator;

/** The loads of a {@link CatchUp} that counts writes. Each has one kind of write. */
enum WriteKind {
  SET("SET", 1),
  EXPIRY("SET with an expiry", 1),
  INCR("INCR, 1,000 keys", 1),
  HASH("HSET", 1),
  ZSET("ZADD, 10 large sets", 1),
  MULTI("MULTI of two", 2),
  LIST("RPUSH and LPOP", 2),
  SADD("SADD and SREM", 2),
  STREAM("XADD, 1,000 capped streams", 1);

  private static final String ELEMENT = ValueDraw.incompressible(20);

  final String title;

  /** The writes in one item. */
  final int writes;

  WriteKind(String title, int writes) {
    this.title = title;
    this.writes = writes;
  }

  /** Encodes one item of this workload, for a dataset of so many strings. */
  List<String> item(RandomGenerator random, int keys, String value) {
    int collections = Math.ceilDiv(keys, 10);
    String commands =
        switch (this) {
          case SET -> "SET " + name("key", random.nextInt(keys)) + " " + value;
          case EXPIRY -> "SET " + name("key", random.nextInt(keys)) + " " + value + " EX 86400";
          case INCR -> "INCR " + name("n", random.nextInt(1000));
          case HASH ->
              "HSET "
                  + name("h", random.nextInt(collections))
                  + " f"
                  + random.nextInt(8)
                  + " "
                  + ELEMENT;
          case ZSET ->
              "ZADD %s %s %s"
                  .formatted(
                      name("z", random.nextInt(10)),
                      random.nextInt(1_000_000),
                      name("m", random.nextInt(50_000)));
          case MULTI ->
              "MULTI\nINCR %s\nEXPIRE %1$s 86400\nEXEC"
                  .formatted(name("c", random.nextInt(collections)));
          case LIST ->
              "RPUSH %s %s %2$s\nLPOP %1$s"
                  .formatted(name("l", random.nextInt(collections)), ELEMENT);
          case SADD ->
              "SADD %s m%s %s\nSREM %1$s %3$s"
                  .formatted(name("s", random.nextInt(collections)), random.nextInt(8), ELEMENT);
          case STREAM ->
              "XADD " + name("x", random.nextInt(1000)) + " MAXLEN ~ 1000 * f " + ELEMENT;
        };
    return commands.lines().map(line -> command(line.split(" ", -1))).toList();
  }

  /** Pads the number to 12 digits, as in the keys of {@link ReplicationCommand#fill}. */
  private static String name(String prefix, int number) {
    String digits = Integer.toString(number);
    return prefix + ":" + "0".repeat(12 - digits.length()) + digits;
  }
}
