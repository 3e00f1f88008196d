package dev.millrace.bench.replication;

import static dev.millrace.bench.servers.PlainClient.command;

import dev.millrace.bench.load.PreparedRequests;
import dev.millrace.bench.servers.PlainClient;
import java.io.IOException;
import java.util.List;
import java.util.Locale;

/** The loads of a {@link SustainedPeak} and a {@link CatchUp}. */
@SuppressWarnings("ImmutableEnumChecker") // the writes have no state
enum PeakLoad {
  EXPIRING(
      "new keys that expire after 3 s",
      new Application(
          2_500_000,
          200,
          (i, draw) -> List.of(command("SET", name("token", i, 12), draw.noise(102), "EX", "3")))),

  CACHE(
      "new keys that evict others",
      new Application(
          1_500_000,
          200,
          (i, draw) ->
              List.of(
                  command("SET", "page:" + i, draw.text(100 + draw.below(400)), "EX", "3600")))) {
    @Override
    List<String> directives(long backlogMegabytes) {
      return List.of(
          "--maxmemory", (200 + backlogMegabytes) + "mb", "--maxmemory-policy", "allkeys-lru");
    }
  },

  DOCUMENTS(
      "values of 4 KB",
      new Application(
          100_000,
          20,
          (i, draw) ->
              List.of(command("SET", name("document", i, 35), draw.text(4266), "EX", "300")))),

  BLOBS(
      "values of 200 KB",
      new Application(
          2_000,
          1,
          (i, draw) ->
              List.of(command("SET", name("blob", i, 20), draw.noise(200_000), "EX", "300")))),
  SESSIONS(
      "HSET and EXPIRE",
      new Application(
          500_000,
          100,
          (i, draw) -> {
            String key = "session:" + draw.below(500_000);
            String fields = "user " + i + " seen " + (1_700_000_000 + i) + " cart" + draw.below(4);
            return List.of(
                words("HSET " + key + " " + fields + " " + draw.text(40)),
                command("EXPIRE", key, "3600"));
          })),

  STREAM(
      "XADD to capped streams",
      new Application(
          200_000,
          200,
          (i, draw) -> {
            String key = "events:" + draw.below(8);
            String fields = "kind click user " + i + " body " + draw.text(80);
            return List.of(words("XADD " + key + " MAXLEN ~ 200000 * " + fields));
          })),

  RANKING(
      "ZINCRBY in large sorted sets",
      new Application(
          1_000_000,
          200,
          (_, draw) ->
              List.of(
                  command(
                      "ZINCRBY",
                      "board:" + draw.below(20),
                      Integer.toString(1 + draw.below(100)),
                      "player:" + draw.below(100_000))))),

  LIMITER(
      "a Lua script",
      new Application(
          500_000,
          200,
          (_, draw) ->
              List.of(
                  command(
                      "EVALSHA",
                      PeakLoad.SCRIPT_SHA,
                      "1",
                      "rate:" + draw.below(500_000),
                      "60000")))) {
    @Override
    void setUp(PlainClient master) throws IOException {
      master.run(command("SCRIPT", "LOAD", SCRIPT));
    }
  },

  PLAIN("SETs of existing keys", new Overwrites(2, 200)),

  UNPIPELINED("SETs from 50 clients", new Overwrites(50, 1));

  private static final String SCRIPT =
      "local n = redis.call('INCR', KEYS[1])"
          + " if n == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end return n";
  private static final String SCRIPT_SHA = "48c498783e0713464295b58efbb06f20970fe481";

  /** What the clients send. */
  sealed interface Writes {}

  /** One client repeats so many operations, in batches of {@code pipeline}. */
  record Application(int operations, int pipeline, Operation operation) implements Writes {
    PreparedRequests prepare() {
      ValueDraw draw = new ValueDraw();
      return new PreparedRequests(operations, pipeline, i -> operation.commands(i, draw));
    }
  }

  /** SETs of random keys in a dataset that is filled first. */
  record Overwrites(int clients, int pipeline) implements Writes {}

  /** Encodes the commands of an application's i-th operation. */
  interface Operation {
    List<String> commands(int i, ValueDraw draw);
  }

  final String description;
  final Writes writes;

  PeakLoad(String description, Writes writes) {
    this.description = description;
    this.writes = writes;
  }

  /** The settings that the load needs. An enlarged backlog counts against maxmemory. */
  List<String> directives(long backlogMegabytes) {
    return List.of();
  }

  /** Gives a new master what the commands need. */
  void setUp(PlainClient master) throws IOException {}

  boolean isApplication() {
    return writes instanceof Application;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }

  private static String name(String prefix, int number, int width) {
    String digits = Integer.toString(number);
    return prefix + ":" + "0".repeat(width - digits.length()) + digits;
  }

  /** Encodes a command whose arguments have no spaces. */
  private static String words(String arguments) {
    return command(arguments.split(" ", -1));
  }
}
