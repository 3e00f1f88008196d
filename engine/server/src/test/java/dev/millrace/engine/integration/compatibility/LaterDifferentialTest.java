package dev.millrace.engine.integration.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.StreamLoad;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs random commands that are newer than Redis 7.0, and compares the replies with Redis 8.8. Also
 * compares the data on every kind of replica and after a restart. The commands come from the
 * template files under {@code differential/}, or from {@link StreamLoad}.
 */
@Tag("server")
class LaterDifferentialTest {
  private static final int COMMANDS = Integer.getInteger("millrace.later.commands", 50_000);
  private static final String[] SMALL_NODES = {"--stream-node-max-entries", "5"};

  @Test
  void aShortRunOfNewerCommandsShouldBehaveAsInRedis8() {
    compare((ours, theirs) -> sendToBoth("later-commands.txt", 3000, ours, theirs));
  }

  @Test
  @Tag("long")
  void newerCommandsShouldBehaveAsInRedis8AndReplicateToRedis7() {
    try (RealRedis oldReplica = RealRedis.start(SMALL_NODES)) {
      compare(
          (ours, theirs) -> sendToBoth("later-commands.txt", COMMANDS, ours, theirs), oldReplica);
    }
  }

  @Test
  @Tag("long")
  void hashFieldExpiryShouldBehaveAsInRedis8() {
    compare((ours, theirs) -> sendToBoth("later-fields.txt", COMMANDS, ours, theirs));
  }

  @Test
  @Tag("long")
  void streamCommandsShouldBehaveAsInRedis8AndReplicateToRedis7() {
    try (RealRedis oldReplica = RealRedis.start(SMALL_NODES)) {
      compare(LaterDifferentialTest::sendStreamCommands, oldReplica);
    }
  }

  private static void compare(BiConsumer<Peer, Peer> mix, Peer... moreReplicas) {
    try (InProcessServer ours = millrace();
        RealRedis theirs = LaterPeers.REDIS_8.start(SMALL_NODES);
        RealRedis redisOfOurs = LaterPeers.REDIS_8.start(SMALL_NODES);
        RealRedis redisOfTheirs = LaterPeers.REDIS_8.start(SMALL_NODES);
        InProcessServer millraceOfOurs = millrace();
        InProcessServer millraceOfTheirs = millrace()) {
      List<Peer> ourReplicas = new ArrayList<>(List.of(redisOfOurs, millraceOfOurs));
      ourReplicas.addAll(List.of(moreReplicas));
      Map<Peer, Peer> masters = new LinkedHashMap<>();
      ourReplicas.forEach(replica -> masters.put(replica, ours));
      masters.put(redisOfTheirs, theirs);
      masters.put(millraceOfTheirs, theirs);
      masters.forEach((replica, master) -> replica.follow(master.port()));
      masters.keySet().forEach(Followers::awaitLink);

      mix.accept(ours, theirs);

      Map<String, String> expected = values(theirs);
      assertThat(theirs.client().text("DBSIZE")).isNotEqualTo("0");
      assertThat(values(ours)).isEqualTo(expected);
      masters.forEach((replica, master) -> Followers.awaitOffset(master, replica));
      for (Peer replica : ourReplicas) {
        assertThat(values(replica)).as("the replica on %d", replica.port()).isEqualTo(expected);
      }
      // A Millrace replica and a Redis replica both follow the Redis master. Check that the two
      // replicas match. They may differ from the master, because Redis does not replicate every
      // command exactly. See StreamLoad.isPropagatedExactlyByRedis.
      assertThat(values(millraceOfTheirs)).as("Redis's replicas").isEqualTo(values(redisOfTheirs));
      ours.stop();
      ours.restart();
      assertThat(values(ours)).as("after a restart").isEqualTo(expected);
    }
  }

  private static InProcessServer millrace() {
    return InProcessServer.start("--redis-version", "7.4", SMALL_NODES[0], SMALL_NODES[1]);
  }

  private static void sendStreamCommands(Peer ours, Peer theirs) {
    StreamLoad streams = new StreamLoad(DifferentialTest.SEED);
    for (int i = 0; i < COMMANDS; i++) {
      Object[] command = streams.later();
      String expected = theirs.client().wire(command);
      String reply = ours.client().wire(command);
      // Skip XINFO, because a consumer group's lag can differ after a trim with ACKED. See
      // docs/reference/compatibility.md.
      if (!command[0].equals("XINFO")) {
        assertThat(reply).as("command %d: %s", i, Arrays.toString(command)).isEqualTo(expected);
      }
    }
  }

  private static CommandGrammar grammar(String file) {
    try (InputStream in =
        Objects.requireNonNull(
            LaterDifferentialTest.class.getResourceAsStream("/differential/" + file))) {
      List<String> lines = new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
      return new CommandGrammar(lines, name -> true);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void sendToBoth(String file, int count, Peer ours, Peer theirs) {
    CommandGrammar grammar = grammar(file);
    SplittableRandom random = new SplittableRandom(DifferentialTest.SEED);
    RandomArguments arguments = new RandomArguments(random);
    try (RespClient our = RespClient.connect(ours.port());
        RespClient their = RespClient.connect(theirs.port())) {
      for (int i = 0; i < count; i++) {
        if (i == count / 2) {
          our.text("HELLO", 3);
          their.text("HELLO", 3);
        }
        CommandGrammar.Template template = grammar.any(random);
        List<Object> command = template.make(arguments);
        String ourReply = our.wire(command.toArray());
        String theirReply = their.wire(command.toArray());
        if (!Replies.same(bytes(ourReply), bytes(theirReply), template.comparison())) {
          assertThat(ourReply)
              .as("command %d: %s", i, RespClient.render(command))
              .isEqualTo(theirReply);
        }
      }
    }
  }

  private static byte[] bytes(String reply) {
    return reply.getBytes(StandardCharsets.ISO_8859_1);
  }

  /**
   * Returns every key's value in a version-independent form. DEBUG DIGEST cannot be used, because
   * it differs between server versions.
   */
  private static Map<String, String> values(Peer server) {
    RespClient client = server.client();
    Map<String, String> values = new TreeMap<>();
    for (Object key : list(client, "KEYS", "*")) {
      String value =
          switch (client.text("TYPE", key)) {
            case "string" -> client.wire("GET", key);
            case "list" -> client.wire("LRANGE", key, 0, -1);
            case "set" ->
                list(client, "SMEMBERS", key).stream()
                    .map(RespClient::render)
                    .sorted()
                    .toList()
                    .toString();
            case "zset" -> scores(client, key);
            case "hash" -> fields(client, key);
            default -> client.wire("XRANGE", key, "-", "+");
          };
      boolean expires = !client.text("PTTL", key).equals("-1");
      values.put(RespClient.render(key), value + (expires ? " expires" : ""));
    }
    List<String> streams = StreamLoad.contents(client);
    for (int i = 0; i < streams.size(); i++) {
      values.put("streams, line " + i, streams.get(i));
    }
    return values;
  }

  /**
   * Returns a sorted set's members and scores as text. Adds 0.0 to each score to turn -0 into 0,
   * because only some encodings keep -0.
   */
  private static String scores(RespClient client, Object key) {
    List<?> pairs = list(client, "ZRANGE", key, 0, -1, "WITHSCORES");
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < pairs.size(); i += 2) {
      String score = RespClient.render(pairs.get(i + 1)).replace("inf", "Infinity");
      text.append(RespClient.render(pairs.get(i))).append(Double.parseDouble(score) + 0.0);
    }
    return text.toString();
  }

  private static String fields(RespClient client, Object key) {
    Map<String, String> fields = new TreeMap<>();
    for (Object field : list(client, "HKEYS", key)) {
      String expiry = client.wire("HPEXPIRETIME", key, "FIELDS", 1, field);
      // Redis 7.0 has no field expiry and rejects HPEXPIRETIME, so treat an error as "no TTL".
      boolean persistent = expiry.startsWith("-") || expiry.contains(":-1");
      fields.put(
          RespClient.render(field), client.wire("HGET", key, field) + (persistent ? "" : expiry));
    }
    return fields.toString();
  }

  private static List<?> list(RespClient client, Object... command) {
    return (List<?>) Objects.requireNonNull(client.call(command));
  }
}
