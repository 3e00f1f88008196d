package dev.millrace.engine.integration.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RespClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Runs a script of commands from several clients against one server, and checks the replies. Each
 * line of the script has one of these forms:
 *
 * <pre>
 * 1 SET k v              client 1 sends a command, whose reply must not be an error
 * 1 GET k => v           the reply, as {@link RespClient#render} shows it
 * 1 INFO => ~pattern     a reply that contains the pattern
 * 1 BLPOP l 0 => blocks  the client is blocked or paused afterwards
 * 1 => [l, a]            the next reply or push
 * 1 => closed            the server has closed the connection
 * acl-file a;b           the ACL file gets these lines
 * </pre>
 */
final class Transcript implements AutoCloseable {
  private final Peer server;
  private final Path aclFile;
  private final Map<String, RespClient> clients = new HashMap<>();

  Transcript(Peer server, Path aclFile) {
    this.server = server;
    this.aclFile = aclFile;
  }

  void play(String lines) throws IOException {
    for (String line : lines.lines().toList()) {
      if (line.startsWith("acl-file ")) {
        Files.writeString(aclFile, line.substring("acl-file ".length()).replace(';', '\n'));
      } else {
        step(line);
      }
    }
  }

  private void step(String line) {
    String[] sides = line.split(" => ", 2);
    String[] sent = sides[0].split(" ", 2);
    String expected = sides.length == 2 ? sides[1] : "~^(?!-[A-Z])";
    RespClient client = clients.computeIfAbsent(sent[0], _ -> RespClient.connect(server.port()));
    long blocked = expected.equals("blocks") ? blockedClients() : 0;
    if (sent.length == 2) {
      client.send((Object[]) sent[1].replace("\\n", "\n").split(" ", -1));
    }
    if (expected.equals("blocks")) {
      await(line).pollInterval(Duration.ofMillis(2)).until(() -> blockedClients() > blocked);
    } else if (expected.equals("closed")) {
      assertThat(client.isAtEnd()).as(line).isTrue();
    } else if (expected.startsWith("~")) {
      assertThat(RespClient.render(client.read())).as(line).containsPattern(expected.substring(1));
    } else {
      assertThat(RespClient.render(client.read())).as(line).isEqualTo(expected);
    }
  }

  private long blockedClients() {
    return server.infoNumber("clients", "blocked_clients");
  }

  @Override
  public void close() {
    clients.values().forEach(RespClient::close);
  }
}
