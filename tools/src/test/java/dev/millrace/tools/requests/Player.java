package dev.millrace.tools.requests;

import static dev.millrace.tools.requests.RequestDraw.words;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.tools.requests.Episode.Outcome;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Runs episodes on one server. */
final class Player implements AutoCloseable {
  /** The keys of each episode are kept in a database from this one on. */
  static final int FIRST_ARCHIVE = 101;

  /** Without a limit, one drawn number makes a sketch of gigabytes on each server. */
  static final String MAXMEMORY = "700mb";

  private static final String KEYS =
      """
      MSET {t}string1 10 {t}string2 text {t}bitmap1 abc {t}bitmap2 z
      MSET weight:a 2 weight:b 1 weight:c 1
      PFADD {t}hyperloglog1 a b c
      RPUSH {t}list1 a b c 1 a
      RPUSH {t}list2 2 10 1
      HSET {t}hash1 a 1 b 2.5 c text
      SADD {t}set1 a b c 1 %s
      SADD {t}set2 1 2 10
      ZADD {t}sorted-set1 1 1 2 a 2 b 3.5 c
      ZADD {t}sorted-set2 0 a 0 b 0 c
      GEOADD {t}geo1 13.4 52.5 a 2 1 b 0.5 0.4 c
      XADD {t}stream1 1-1 a 1
      XADD {t}stream1 2-0 b 2
      XREADGROUP GROUP a a STREAMS {t}stream1 >
      XADD {t}stream1 3-0 c 3
      PEXPIREAT {t}string2 3000000000000
      """
          .formatted("m".repeat(70));
  private static final String EXPIRING_FIELDS =
      """
      DEBUG SET-ACTIVE-EXPIRE 0
      HSET {t}hash2 a 1
      HPEXPIRE {t}hash1 5 FIELDS 2 a c
      HPEXPIRE {t}hash2 5 FIELDS 1 a
      """;
  private static final String END_OF_STEP = "__keyevent@step";
  private static final List<String> BETWEEN_DATABASES = words("move copy swapdb");
  private static final List<String> ECHO = List.of("ECHO", END_OF_STEP);

  private final RespClient client;
  private final RespClient waiter;
  private final RespClient subscriber;
  private final String waiterId;
  private final String session;
  private final ByteArrayOutputStream pipeline = new ByteArrayOutputStream();

  private long sequence;
  private int archive = FIRST_ARCHIVE;

  Player(int port) {
    client = RespClient.connect(port);
    waiter = RespClient.connect(port);
    subscriber = RespClient.connect(port);
    waiterId = waiter.text("CLIENT", "ID");
    session = RespClient.render(client.call("MILLRACE", "SESSION"));
    client.call("FUNCTION", "LOAD", Step.LIBRARY);
    client.text(
        words("ACL SETUSER restricted on nopass ~*1 %R~*2 ~millrace:* &* +@all -@bitmap")
            .toArray());
    subscriber.text("PSUBSCRIBE", "__keyevent@*");
  }

  /** Returns the outcomes of {@link Episode#all}. */
  List<Outcome> play(Episode episode, UnaryOperator<Step> translation) {
    client.call(words("XGROUP CREATE {t}stream1 a 0 MKSTREAM").toArray());
    // The two arrive together, so the request has run or blocked when PING is answered.
    queue("PING");
    queue(episode.blocked().request());
    send(waiter);
    waiter.read();

    KEYS.lines().forEach(this::queue);
    if (episode.condition() == Episode.Condition.EXPIRED_FIELDS) {
      expireFields();
    }
    queue("HELLO " + episode.protocol());
    queue("CLIENT UNBLOCK " + waiterId);
    queue(
        switch (episode.condition()) {
          case NORMAL, EXPIRED_FIELDS -> "PING";
          case RESTRICTED_USER -> "AUTH restricted any";
          case OVER_MAXMEMORY -> "CONFIG SET maxmemory 1";
        });
    String marker = "episode " + archive;
    queue(List.of("PUBLISH", END_OF_STEP, marker));
    queue(ECHO);
    List<Integer> counts = new ArrayList<>();
    for (Step step : episode.steps()) {
      List<List<String>> requests = translation.apply(step).requests(session, ++sequence);
      requests.forEach(this::queue);
      counts.add(requests.size());
      queue(List.of("PUBLISH", END_OF_STEP, marker));
      queue(List.of("DEL", "millrace:once:" + session));
      queue(ECHO);
    }
    cleanUp(episode);
    queue(ECHO);
    send(client);

    repliesUntilEcho();
    List<Outcome> outcomes =
        new ArrayList<>(List.of(new Outcome(waiter.readWire(), eventsUntil(marker))));
    for (int count : counts) {
      List<String> replies = repliesUntilEcho();
      // Redis 8.8 answers some requests twice.
      assertThat(replies.size() == count + 2 || isRedis())
          .as("one reply per request: %s", replies)
          .isTrue();
      outcomes.add(new Outcome(replies.get(replies.size() - 3), eventsUntil(marker)));
    }
    repliesUntilEcho();
    return outcomes;
  }

  private void expireFields() {
    queue(ECHO);
    send(client);
    repliesUntilEcho();
    EXPIRING_FIELDS.lines().forEach(line -> client.text(words(line).toArray()));
    await()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(2))
        .until(() -> client.text("HKEYS", "{t}hash2").equals("[]"));
  }

  private List<String> repliesUntilEcho() {
    return Stream.generate(client::readWire)
        .takeWhile(reply -> !reply.contains(END_OF_STEP))
        .toList();
  }

  private boolean isRedis() {
    return session.startsWith("-ERR unknown command");
  }

  private void cleanUp(Episode episode) {
    queue("RESET");
    queue("CONFIG SET maxmemory " + MAXMEMORY);
    queue("SWAPDB 0 " + archive++);
    boolean usesOthers =
        episode.steps().stream()
            .anyMatch(step -> BETWEEN_DATABASES.contains(step.command().name()));
    for (String database : usesOthers ? RequestDraw.SMALL.reversed() : List.of("0")) {
      queue("SELECT " + database);
      queue("FLUSHDB");
    }
  }

  private List<String> eventsUntil(String marker) {
    List<String> events = new ArrayList<>();
    while (true) {
      List<?> message = (List<?>) Objects.requireNonNull(subscriber.read());
      String channel = RespClient.render(message.get(2));
      String key = RespClient.render(message.get(3));
      if (key.equals(marker)) {
        return events;
      }
      String[] databaseAndEvent = channel.substring(channel.indexOf('@') + 1).split("__:", 2);
      // The keys of earlier episodes expire at any time.
      boolean isArchived = Integer.parseInt(databaseAndEvent[0]) >= FIRST_ARCHIVE;
      if (!isArchived && !key.contains("millrace:once:")) {
        events.add(databaseAndEvent[1] + " " + databaseAndEvent[0] + " " + key);
      }
    }
  }

  private void queue(String line) {
    queue(words(line));
  }

  private void queue(List<String> request) {
    pipeline.writeBytes(CommandRunner.encode(request.toArray()));
  }

  private void send(RespClient to) {

    to.sendRaw(pipeline.toByteArray());
    pipeline.reset();
  }

  /** Runs a step on a connection of its own, and returns all that the server sends on it. */
  static String playAlone(int port, Step step, String session) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(RespClient.TIMEOUT_MILLIS);
      ByteArrayOutputStream all = new ByteArrayOutputStream();
      step.requests(session, 1)
          .forEach(request -> all.writeBytes(CommandRunner.encode(request.toArray())));
      all.writeTo(socket.getOutputStream());
      // This ends any wait or subscription.
      socket.shutdownOutput();
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
    } catch (SocketTimeoutException e) {
      throw new AssertionError("no end of " + step, e);
    }
  }

  @Override
  public void close() {
    client.close();
    waiter.close();
    subscriber.close();
  }
}
