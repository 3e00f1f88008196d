package dev.millrace.engine.acl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigLoader;
import dev.millrace.engine.config.ConfigRewriter;
import dev.millrace.engine.config.ServerArguments;
import dev.millrace.engine.plugin.Plugins;
import dev.millrace.engine.server.Server;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A user that ACL SETUSER accepts reads back the same from either file. */
@Tag("server")
class StoredUsersTest {
  private static final List<String> STARTS =
      List.of("~", "~", "%R~", "%W~", "%RW~", "&", ">", "+select|", "(~", "(&", "(+select|");
  private static final List<String> PIECES =
      List.of(
          "a", "B", "*", "*", "'", "\"", "\\", "\\x41", "#", "(", ")", ")", " ", " +get", "\n",
          "\0", "\1", "\177", "\u00e4", "\u0085", "|");

  private final SplittableRandom random = new SplittableRandom(Long.getLong("millrace.seed", 1));
  private final int port = ServerProcess.freePort();

  private String oddText() {
    return random
        .ints(random.nextInt(3), 0, PIECES.size())
        .mapToObj(PIECES::get)
        .collect(Collectors.joining());
  }

  private String rule() {
    String start = STARTS.get(random.nextInt(STARTS.size()));
    return start + oddText() + (start.startsWith("(") ? ")" : "");
  }

  @ParameterizedTest
  @ValueSource(strings = {"7.0", "8.8"})
  void everyAcceptedUserShouldReadBackTheSame(String version, @TempDir Path directory)
      throws Exception {
    Files.createFile(directory.resolve("users.acl"));
    List<String> users;
    try (InProcessServer server =
        InProcessServer.start(directory, "--redis-version", version, "--aclfile", "users.acl")) {
      RespClient client = server.client();
      client.text("ACL", "SETUSER", "o'neill", "~men's:*", "%RW~*", "~\"");
      for (int i = 0; i < 1000; i++) {
        client.call("ACL", "SETUSER", oddText(), rule());
      }
      users = users(client);
      assertThat(users).hasSizeGreaterThan(50);
      client.text("ACL", "SAVE");
      client.text("ACL", "LOAD");
      assertThat(users(client)).isEqualTo(users);
    }
    Path file = directory.resolve("users.conf");
    new ConfigRewriter(new Config(), users, false).write(file);
    try (InProcessServer server =
        InProcessServer.start("--redis-version", version, "--include", file.toString())) {
      assertThat(users(server.client())).isEqualTo(users);
    }
  }

  @Test
  void aUserOfAnIncludedFileShouldStayThere(@TempDir Path directory) throws Exception {
    Path included = Files.writeString(directory.resolve("users.conf"), "user app on nopass +get");
    Path file = configuration(directory, "include " + included);
    for (String change : List.of("ACL SETUSER app off", "ACL DELUSER app")) {
      run(
          List.of(file.toString()),
          client -> {
            client.text("CONFIG", "REWRITE");
            client.text((Object[]) change.split(" "));
            assertThat(client.wire("CONFIG", "REWRITE")).contains("defined in an included file");
          });
    }
  }

  @Test
  void aPasswordThatIsEditedAfterARewriteShouldApply(@TempDir Path directory) throws Exception {
    Path file = configuration(directory, "requirepass former");
    run(
        List.of(file.toString()),
        client -> {
          client.text("AUTH", "former");
          client.text("CONFIG", "REWRITE");
        });

    Files.writeString(file, Files.readString(file).replace("former", "edited"));

    run(List.of(file.toString()), client -> assertAcceptsOnly(client, "edited"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"CONFIG SET requirepass changed", "ACL SETUSER default >changed <former"})
  void aChangedPasswordShouldOutlastAnArgumentWithTheFormerOne(
      String change, @TempDir Path directory) throws Exception {
    List<String> arguments =
        List.of(configuration(directory, "").toString(), "--requirepass", "former");
    run(
        arguments,
        client -> {
          client.text("AUTH", "former");
          client.text((Object[]) change.split(" "));
          client.text("CONFIG", "REWRITE");
        });

    for (int start = 0; start < 2; start++) {
      run(
          arguments,
          client -> {
            assertAcceptsOnly(client, "changed");
            client.text("CONFIG", "REWRITE");
          });
    }
  }

  private static void assertAcceptsOnly(RespClient client, String password) {
    assertThat(client.wire("AUTH", "former")).startsWith("-WRONGPASS");
    assertThat(client.text("AUTH", password)).isEqualTo("OK");
  }

  private Path configuration(Path directory, String line) throws IOException {
    return Files.write(
        directory.resolve("main.conf"),
        List.of(line, "bind 127.0.0.1", "port " + port, "dir " + directory));
  }

  /** Runs a server with these arguments for one client. */
  private void run(List<String> arguments, Consumer<RespClient> session) throws Exception {
    Config config = new Config();
    new ConfigLoader(config, "test")
        .load(ServerArguments.parse(arguments), InputStream.nullInputStream());
    Server server = new Server(config, new Plugins(List.of()), () -> {}, () -> {});
    server.start();
    try (RespClient client = RespClient.connect(port)) {
      session.accept(client);
    } finally {
      server.stop();
    }
  }

  private static List<String> users(RespClient client) {
    return client.wire("ACL", "LIST").lines().filter(line -> line.startsWith("user ")).toList();
  }
}
