package dev.millrace.tools.requests;

import static dev.millrace.tools.requests.RequestDraw.words;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigLoader;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.config.ServerArguments;
import dev.millrace.engine.plugin.Plugins;
import dev.millrace.engine.server.Server;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.RespError;
import dev.millrace.process.ServerProcess;
import dev.millrace.tools.requests.Episode.Condition;
import dev.millrace.tools.requests.Episode.Outcome;
import dev.millrace.tools.requests.Step.Context;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Draws valid and mistaken requests for every declared command, plugins included, and runs them in
 * every context on a master, its replica and a cluster node. The tests' JVM checks each access to
 * an argument or to off-heap memory, so a read beyond a request is an internal error.
 *
 * <p>{@code -Dmillrace.drawn.requests} sets the length of the long test, and {@code
 * -Dmillrace.seed} the first seed.
 */
@Tag("server")
class DrawnRequestsTest {
  private static final long SEED = Long.getLong("millrace.seed", 1);
  private static final int STEPS = 40;
  private static final int TRIALS = 40;
  private static final int SHORT_RUN = 70;
  private static final int EPISODES_IN_OTHER_ROLES = 20;
  private static final int LONG_RUN = 1250;

  private static List<Command> commands = List.of();

  @BeforeAll
  static void findCommands(@TempDir Path directory) {
    Declared declared = new Declared();
    InProcessServer.start(
            directory, declared.withPlugins(Mode.STANDALONE), "--redis-version", "8.8")
        .close();
    commands = declared.all();
    assertThat(commands)
        .extracting(Command::fullName)
        .contains("json.set", "bf.add", "millrace|once");
  }

  @Test
  void noRequestShouldHarmASentinel(@TempDir Path directory) throws Exception {
    Declared declared = new Declared();
    Plugins plugins = declared.withPlugins(Mode.SENTINEL);
    Config config = new Config(Mode.SENTINEL, plugins::declare);
    try (RealRedis master = RealRedis.start()) {
      Path file =
          Files.write(
              directory.resolve("sentinel.conf"),
              List.of(
                  "bind 127.0.0.1",
                  "port " + ServerProcess.freePort(),
                  "dir " + directory,
                  "sentinel monitor a 127.0.0.1 " + master.port() + " 2",
                  "sentinel monitor b 127.0.0.1 " + master.port() + " 2"));
      new ConfigLoader(config, "test")
          .load(ServerArguments.parse(List.of(file.toString())), InputStream.nullInputStream());
      Server sentinel = new Server(config, plugins, () -> {}, () -> {});
      sentinel.start();
      playAlone(
          declared.all(),
          sentinel.port(),
          new RequestDraw(new SplittableRandom(SEED)),
          _ -> Collections.nCopies(5, Context.CLIENT));
      sentinel.stop();
    }
  }

  @Test
  void noRequestShouldHarmAMasterItsReplicaOrARestart() throws IOException {
    run(SEED, SHORT_RUN, (_, _) -> {});
  }

  @Test
  void repliesAndNotificationsShouldEqualThoseOfRedis7() throws IOException {
    try (RealRedis redis = RealRedis.start(settings());
        InProcessServer master = InProcessServer.start(settings());
        Comparison comparison = new Comparison(redis)) {
      playOnMaster(master, new RequestDraw(new SplittableRandom(SEED)), SHORT_RUN, comparison::add);
      comparison.assertNoDifference();
    }
  }

  @Test
  void restoreShouldNotifyAsRedis7Does() {
    try (RealRedis redis = RealRedis.start(settings());
        InProcessServer master = InProcessServer.start(settings());
        Comparison comparison = new Comparison(redis)) {
      playEachAlone(
          master, comparison, Condition.NORMAL, command -> command.name().equals("restore"), 400);
      comparison.assertNoDifference();
    }
  }

  static LongStream seeds() {
    return LongStream.range(
        SEED,
        SEED + Math.ceilDiv(Long.getLong("millrace.drawn.requests", 100_000), LONG_RUN * STEPS));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("long")
  void repliesAndNotificationsShouldEqualThoseOfRedis8(long seed) throws IOException {
    try (RealRedis redis = LaterPeers.REDIS_8.start(settings());
        Comparison comparison = new Comparison(redis)) {
      run(seed, LONG_RUN, comparison::add);
      comparison.assertNoDifference();
    }
  }

  @Test
  @Tag("long")
  void commandsThatFindFieldsExpiredShouldNotifyAsRedis8Does() {
    try (RealRedis redis = LaterPeers.REDIS_8.start(settings("--enable-debug-command", "yes"));
        InProcessServer master =
            InProcessServer.start(
                settings("--redis-version", "8.8", "--enable-debug-command", "yes"));
        Comparison comparison = new Comparison(redis)) {
      playEachAlone(
          master,
          comparison,
          Condition.EXPIRED_FIELDS,
          command ->
              command.group().equals("hash")
                  && !command.name().matches(Comparison.USES_EXPIRED_FIELDS),
          1000);
      comparison.assertNoDifference();
    }
  }

  /** Gives each request new keys, for commands after which a comparison usually has to end. */
  private static void playEachAlone(
      Peer master,
      Comparison comparison,
      Condition condition,
      Predicate<Command> chosen,
      int count) {
    RequestDraw draw = new RequestDraw(new SplittableRandom(SEED));
    List<Command> some = commands.stream().filter(chosen).toList();
    Step ping = new Step(some.getFirst(), words("PING"), Context.CLIENT);
    try (Player player = new Player(master.port())) {
      for (int i = 0; i < count; i++) {
        Episode episode = new Episode(2, condition, ping, List.of(step(draw, draw.any(some))));
        comparison.add(episode, play(player, episode));
      }
    }
  }

  private static String[] settings(String... more) {
    List<String> common =
        words(
            "--notify-keyspace-events EAmn --proto-max-bulk-len 1mb --databases "
                + (Player.FIRST_ARCHIVE + LONG_RUN));
    return Stream.of(common, List.of("--save", "", "--maxmemory", Player.MAXMEMORY), List.of(more))
        .flatMap(List::stream)
        .toArray(String[]::new);
  }

  private static void run(long seed, int episodes, BiConsumer<Episode, List<Outcome>> observer)
      throws IOException {
    RequestDraw draw = new RequestDraw(new SplittableRandom(seed));
    try (InProcessServer master = InProcessServer.start(settings("--redis-version", "8.8"));
        InProcessServer replica =
            InProcessServer.start(
                settings("--redis-version", "8.8", "--replicaof", "127.0.0.1 " + master.port()));
        InProcessServer node =
            InProcessServer.start(
                settings(
                    "--redis-version",
                    "8.8",
                    "--cluster-enabled",
                    "yes",
                    "--cluster-port",
                    "" + ServerProcess.freePort()))) {
      node.client().text("CLUSTER", "ADDSLOTSRANGE", 0, 16383);
      awaitAgreement(master, replica);
      List<Episode> played = playOnMaster(master, draw, episodes, observer);
      await().until(() -> node.client().text("CLUSTER", "INFO").contains("cluster_state:ok"));
      for (InProcessServer other : List.of(replica, node)) {
        try (Player player = new Player(other.port())) {
          played.subList(0, EPISODES_IN_OTHER_ROLES).forEach(episode -> play(player, episode));
        }
      }
      awaitAgreement(master, replica);
      master.stop();
      master.restart();
      awaitAgreement(master, replica);
      assertThat(master.infoNumber("stats", "sync_full"))
          .as("full syncs, which hide a difference")
          .isZero();
      assertThat(replica.infoNumber("stats", "unexpected_error_replies")).isZero();
      for (InProcessServer server : List.of(replica, node, master)) {
        server.client().call("FLUSHALL");
        List<Context> all = List.of(Context.values());
        playAlone(
            commands,
            server.port(),
            draw,
            command -> worksOnKeys(command) ? List.of(draw.any(all)) : all);
      }
    }
  }

  /** Plays the commands that work on keys, each in turn with others of its family. */
  private static List<Episode> playOnMaster(
      Peer master, RequestDraw draw, int count, BiConsumer<Episode, List<Outcome>> observer) {
    List<Command> onKeys = commands.stream().filter(DrawnRequestsTest::worksOnKeys).toList();
    List<Command> blocking =
        onKeys.stream().filter(command -> command.has(CommandFlag.BLOCKING)).toList();
    Map<String, List<Command>> families =
        onKeys.stream().collect(Collectors.groupingBy(RequestDraw::family));
    List<Episode> episodes = new ArrayList<>();
    Set<Command> succeeded = new HashSet<>();
    Map<String, List<Step>> creators = findCreators(master.client(), draw);
    try (Player player = new Player(master.port())) {
      for (int i = 0; i < count; i++) {
        String name = RequestDraw.family(draw.any(onKeys));
        List<Command> family = families.getOrDefault(name, onKeys);
        List<Step> steps = new ArrayList<>();
        while (creators.containsKey(name) && steps.size() < STEPS / 8) {
          steps.add(draw.any(creators.get(name)));
        }
        while (steps.size() < STEPS) {
          steps.add(step(draw, draw.any(draw.oneIn(20) ? onKeys : family)));
        }
        Command waits = draw.any(blocking);
        Condition condition = draw.oneIn(4) ? draw.any(Condition.ON_ANY_SERVER) : Condition.NORMAL;
        Episode episode =
            new Episode(
                2 + i % 2, condition, new Step(waits, draw.of(waits), Context.CLIENT), steps);
        List<Outcome> outcomes = play(player, episode);
        for (int k = 0; k < STEPS; k++) {
          if (outcomes.get(k + 1).error().isEmpty()) {
            succeeded.add(steps.get(k).command());
          }
        }
        observer.accept(episode, outcomes);
        episodes.add(episode);
      }
    }
    assertThat(succeeded)
        .as("commands that got valid arguments")
        .hasSizeGreaterThan(onKeys.size() / 3);
    return episodes;
  }

  /**
   * Finds by trial which requests create a key of a plugin's type, because {@link Player} has none.
   */
  private static Map<String, List<Step>> findCreators(RespClient client, RequestDraw draw) {
    List<Step> creators = new ArrayList<>();
    for (Command command : commands) {
      for (int i = 0; i < TRIALS && command.name().contains(".") && command.isWrite(); i++) {
        Step step = new Step(command, draw.of(command), Context.CLIENT);
        if (!(client.call(step.request().toArray()) instanceof RespError)
            && !client.text("DBSIZE").equals("0")) {
          creators.add(step);
          client.text("FLUSHDB");
        }
      }
    }
    client.text("FLUSHDB");
    return creators.stream()
        .collect(Collectors.groupingBy(step -> RequestDraw.family(step.command())));
  }

  private static boolean worksOnKeys(Command command) {
    return (command.touchesData() || !command.keySpecs().isEmpty())
        && !command.has(CommandFlag.PUBSUB)
        && (!command.has(CommandFlag.NOSCRIPT) || command.has(CommandFlag.NO_MANDATORY_KEYS))
        && !command.name().matches("flushall|lolwut");
  }

  private static Step step(RequestDraw draw, Command command) {
    Context context = draw.any(List.of(Context.values()));
    if (context == Context.ONCE && (!command.isWrite() || command.keySpecs().isEmpty())) {
      context = Context.CLIENT;
    }
    if (command.has(CommandFlag.BLOCKING)
        && (context == Context.CLIENT || context == Context.ONCE)) {
      context = Context.TRANSACTION;
    }
    return new Step(command, draw.of(command), context);
  }

  private static List<Outcome> play(Player player, Episode episode) {
    try {
      return player.play(episode, step -> step);
    } catch (UncheckedIOException e) {
      throw new AssertionError("the connection ended or hangs in " + episode, e);
    }
  }

  /** Gives each request a connection of its own, so that it may also change that or the server. */
  private static void playAlone(
      List<Command> declared, int port, RequestDraw draw, Function<Command, List<Context>> contexts)
      throws IOException {
    String session = ask(port, "MILLRACE SESSION");
    for (Command command : declared) {
      for (Context context : contexts.apply(command)) {
        Step step = new Step(command, draw.of(command), context);
        assertThat(Player.playAlone(port, step, session))
            .as("%s", step)
            .doesNotContain("ERR internal error");
      }
    }
    assertThat(ask(port, "INFO stats")).contains("internal_errors:0");
  }

  private static String ask(int port, String request) {
    try (RespClient client = RespClient.connect(port)) {
      return RespClient.render(client.call(words(request).toArray()));
    }
  }

  private static void awaitAgreement(Peer master, Peer replica) {
    await()
        .atMost(Duration.ofMinutes(2))
        .pollInSameThread()
        .untilAsserted(() -> {
          assertThat(replica.client().text("INFO", "replication"))
              .contains("master_link_status:up");
          assertThat(replica.digest()).isEqualTo(master.digest());
        });
  }
}
