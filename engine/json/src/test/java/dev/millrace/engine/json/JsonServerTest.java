package dev.millrace.engine.json;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests JSON documents on real servers: replication, restarts, and module discovery by clients. */
@Tag("server")
class JsonServerTest {
  @Test
  void l5_documentsShouldSurviveReplicationAndRestart() {
    ModelJson model = new ModelJson(new SplittableRandom(7));
    try (InProcessServer master = InProcessServer.start("--redis-version", "8.8");
        InProcessServer replica = InProcessServer.start("--redis-version", "8.8")) {
      for (int i = 0; i < 200; i++) {
        List<Object> command = model.write("k");
        master
            .client()
            .call(
                command.stream()
                    .map(each -> each.toString().getBytes(StandardCharsets.UTF_8))
                    .toArray());
        if (i == 100) {
          replica.follow(master.port());
          Followers.awaitLink(replica);
        }
      }
      Followers.awaitOffset(master, replica);
      assertThat(replica.digest()).isEqualTo(master.digest());
      master.stop();
      master.restart();
      String expected =
          new String(
              ModelJson.text(model.root()).getBytes(StandardCharsets.UTF_8),
              StandardCharsets.ISO_8859_1);
      for (InProcessServer server : List.of(master, replica)) {
        assertThat(server.client().wire("JSON.GET", "k")).endsWith("\r\n" + expected + "\r\n");
      }
    }
  }

  @Test
  void shouldAppearToClientsAsTheRedisJsonModule() {
    try (InProcessServer server =
            InProcessServer.start("--redis-version", "8.8", "--notify-keyspace-events", "Ed");
        RespClient subscriber = RespClient.connect(server.port())) {
      RespClient client = server.client();
      assertThat(client.wire("MODULE", "LIST")).contains("ReJSON", ":80800");
      assertThat(client.wire("HELLO")).contains("ReJSON");
      assertThat(client.text("INFO", "modules")).contains("module:name=ReJSON,ver=80800");
      assertThat(client.wire("COMMAND", "LIST", "FILTERBY", "MODULE", "ReJSON"))
          .contains("json.numpowby")
          .doesNotContain("hset");
      assertThat(client.wire("ACL", "CAT")).contains("\r\njson\r\n");
      assertThat(client.wire("ACL", "CAT", "json")).contains("json.set");

      subscriber.call("SUBSCRIBE", "__keyevent@0__:json.set");
      client.call("JSON.SET", "doc", "$", "{}");
      assertThat(subscriber.wire("PING")).contains("json.set", "doc");
    }
  }
}
