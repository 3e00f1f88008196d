package dev.millrace.engine.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests keyspace notifications that include hash field names. The expected messages are those of
 * Redis 8.8.0.
 */
@Timeout(60)
@Tag("server")
class SubkeyEventsTest {
  @AutoClose
  private final InProcessServer server =
      InProcessServer.start("--redis-version", "8.8", "--enable-debug-command", "yes");

  private final RespClient writer = server.connect();
  private final RespClient subscriber = server.connect();

  @BeforeEach
  void subscribe() {
    subscriber.call("PSUBSCRIBE", "*");
  }

  /** Runs a command, and returns the channel and the text of each message that it caused. */
  private List<String> events(String line) {
    writer.call((Object[]) line.split(" ", -1));
    writer.call("PUBLISH", "end", "");
    List<String> events = new ArrayList<>();
    for (String event = next(); !event.equals("end "); event = next()) {
      events.add(event);
    }
    return events;
  }

  private String next() {
    List<?> message = (List<?>) Objects.requireNonNull(subscriber.read());
    return RespClient.render(message.get(2)) + " " + RespClient.render(message.get(3));
  }

  @Test
  void eachEventClassShouldUseItsOwnChannel() {
    events("CONFIG SET notify-keyspace-events VITSK");
    assertThat(events("HSET h a 1")).isEmpty();
    assertThat(writer.wire("CONFIG", "GET", "notify-keyspace-events")).contains("KSTIV");

    events("CONFIG SET notify-keyspace-events hKSTIV");
    assertThat(events("HSET h a 1 b,c 2"))
        .containsExactly(
            "__keyspace@0__:h hset",
            "__subkeyspace@0__:h hset|1:a,3:b,c",
            "__subkeyevent@0__:hset 1:h|1:a,3:b,c",
            "__subkeyspaceitem@0__:h\na hset",
            "__subkeyspaceitem@0__:h\nb,c hset",
            "__subkeyspaceevent@0__:hset|h 1:a,3:b,c");
    assertThat(events("HSET h\nx a 1")).hasSize(4).noneMatch(event -> event.contains("item"));
  }

  @Test
  void eventsShouldListTheChangedFields() {
    events("CONFIG SET notify-keyspace-events AS");
    """
    HSET h a 1 b 2 a 3 c 4 d 5 e 6 f 7 g 8 j 9 => hset|1:a,1:b,1:a,1:c,1:d,1:e,1:f,1:g,1:j
    HSETNX h g 1 =>
    HSETNX h i 1 => hset|1:i
    HINCRBY h a 1 => hincrby|1:a
    HINCRBYFLOAT h a 1 => hincrbyfloat|1:a
    HDEL h zz i i g => hdel|1:i,1:g
    HEXPIRE h 1000 FIELDS 4 a zz b a => hexpire|1:a,1:b,1:a
    HEXPIRE h 1000 NX FIELDS 2 a c => hexpire|1:c
    HPERSIST h FIELDS 4 d a zz a => hpersist|1:a
    HGETEX h EX 1000 FIELDS 3 d zz d => hexpire|1:d,1:d
    HGETEX h PERSIST FIELDS 3 d zz e => hpersist|1:d
    HGETEX h PXAT 1 FIELDS 3 d zz d => hdel|1:d
    HPEXPIREAT h 1 FIELDS 3 zz e e => hdel|1:e
    HGETDEL h FIELDS 3 zz f f => hdel|1:f
    HSETEX h EX 1000 FIELDS 2 x 1 y 2 => hset|1:x,1:y hexpire|1:x,1:y
    HSETEX h KEEPTTL FIELDS 1 y 1 => hset|1:y
    HSETEX h PXAT 1 FIELDS 2 x 1 new 2 => hset|1:x,3:new hdel|1:x,3:new
    DEL h =>
    HSETEX h PXAT 1 FIELDS 1 x 1 => hset|1:x hdel|1:x
    """
        .lines()
        .map(line -> line.split(" => ?", -1))
        .forEach(step ->
            assertThat(String.join(" ", events(step[0])).replace("__subkeyspace@0__:h ", ""))
                .as(step[0])
                .isEqualTo(step[1]));
  }

  @Test
  void hgetexWithAPastExpiryShouldReturnNilForARepeatedField() {
    writer.call("HSET", "h", "f", "v");

    assertThat(RespClient.render(writer.call("HGETEX", "h", "PXAT", 1, "FIELDS", 2, "f", "f")))
        .isEqualTo("[v, (nil)]");
  }

  @Test
  void fieldsExpiringTogetherShouldPublishOneHexpiredEvent() {
    events("CONFIG SET notify-keyspace-events ghK");
    writer.call("HSETEX", "h", "PX", 1, "FIELDS", 3, "a", 1, "b", 1, "c", 1);

    assertThat(List.of(next(), next(), next(), next()))
        .endsWith("__keyspace@0__:h hexpired", "__keyspace@0__:h del");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "HMGET h a b",
        "HDEL h a b",
        "HGETEX h FIELDS 2 a b",
        "HGETEX h PXAT 1 FIELDS 2 a b",
        "HGETDEL h FIELDS 2 a b"
      })
  void shouldPublishHexpiredWhenACommandAccessesExpiredFields(String line) {
    addExpiredFields("2 a 1 b 1");

    assertThat(events(line))
        .containsExactly(
            "__keyspace@0__:h hexpired",
            "__subkeyspace@0__:h hexpired|1:a,1:b",
            "__keyspace@0__:h del");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"HGET h a", "HEXISTS h a", "HSTRLEN h a", "HRANDFIELD h", "SORT list BY *->a"})
  void shouldPublishHexpiredWhenAReadHitsAnExpiredField(String line) {
    events("RPUSH list h");
    addExpiredFields("1 a 1");

    assertThat(events(line))
        .containsExactly(
            "__keyspace@0__:h hexpired",
            "__subkeyspace@0__:h hexpired|1:a",
            "__keyspace@0__:h del");
  }

  @Test
  void newerCommandsShouldPublishKeymissAndOverwrittenEvents() {
    events("CONFIG SET notify-keyspace-events moK");

    assertThat(events("DELEX k IFEQ v")).containsExactly("__keyspace@0__:k keymiss");
    assertThat(events("XACKDEL k g IDS 1 1")).containsExactly("__keyspace@0__:k keymiss");
    events("SET k v");
    assertThat(events("MSETEX 1 k w PXAT 1")).containsExactly("__keyspace@0__:k overwritten");
  }

  private void addExpiredFields(String fields) {
    events("DEBUG SET-ACTIVE-EXPIRE 0");
    events("HSETEX h PX 1 FIELDS " + fields);
    await().pollInSameThread().until(() -> List.of().equals(writer.call("HKEYS", "h")));
    events("CONFIG SET notify-keyspace-events ghKS");
  }

  @Test
  void theHexpiredEventShouldIncludeTheFieldName() {
    events("CONFIG SET notify-keyspace-events hT");
    writer.call("HSETEX", "h", "PX", 1, "FIELDS", 1, "f", "v");

    assertThat(List.of(next(), next(), next())).endsWith("__subkeyevent@0__:hexpired 1:h|1:f");
  }
}
