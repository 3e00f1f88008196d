package dev.millrace.engine.acl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.RespError;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests users defined in the ACL file and in {@code user} lines of the configuration file. */
@Timeout(60)
@SuppressWarnings("NullAway") // a null reply would fail the test anyway
@Tag("server")
class AclFileTest {
  private static final String USERS =
      "user default on nopass ~* &* +@all\n\nuser ann on >pw ~a* +get (+set ~b*)\n";

  @TempDir Path directory;

  private Path aclFile(String content) throws Exception {
    return Files.writeString(directory.resolve("users.acl"), content);
  }

  @Test
  void shouldFindTheAclFileInTheWorkingDirectory() throws Exception {
    Path file = aclFile(USERS);
    try (InProcessServer server =
        InProcessServer.start(directory, "--appendonly", "no", "--aclfile", "users.acl")) {
      server.client().text("ACL", "SETUSER", "bert", "on");
      assertThat(server.client().text("ACL", "SAVE")).isEqualTo("OK");
      assertThat(Files.readString(file)).contains("user ann ", "user bert on ");
      assertThat(server.client().text("ACL", "LOAD")).isEqualTo("OK");
    }
  }

  @Test
  void shouldFindAnAclFileWithANonAsciiName() throws Exception {
    Path file = Files.writeString(directory.resolve("nutz\u00e9r.acl"), USERS);
    try (InProcessServer server =
        InProcessServer.start(directory, "--appendonly", "no", "--aclfile", file.toString())) {
      assertThat(server.client().text("ACL", "SAVE")).isEqualTo("OK");
      assertThat(server.client().text("ACL", "LOAD")).isEqualTo("OK");
      assertThat(Files.readString(file)).contains("user ann ");
    }
  }

  @Test
  void shouldRejectAUsernameContainingSpaces() {
    assertThatThrownBy(() ->
            InProcessServer.start(
                directory, "--appendonly", "no", "--user", "app on >secret ~* +@all"))
        .hasMessageContaining("Spaces not allowed in ACL usernames")
        .hasMessageContaining("'app'")
        .hasMessageNotContaining("secret");
  }

  @Test
  void aclLoadShouldDisconnectNonDefaultUsersAsRedisDoes() throws Exception {
    Path file = aclFile(USERS);
    Path theirFile = Files.writeString(directory.resolve("theirs.acl"), USERS);
    try (InProcessServer ours =
            InProcessServer.start(directory, "--appendonly", "no", "--aclfile", file.toString());
        RealRedis real = RealRedis.start("--aclfile", theirFile.toString())) {
      for (int port : List.of(ours.port(), real.port())) {
        assertNonDefaultUsersAreDisconnected(port);
      }
    }
  }

  private static void assertNonDefaultUsersAreDisconnected(int port) {
    try (RespClient bystander = RespClient.connect(port);
        RespClient other = RespClient.connect(port);
        RespClient caller = RespClient.connect(port)) {
      bystander.text("ACL", "SETUSER", "ann", "+@all");
      bystander.text("ACL", "SAVE");
      other.text("AUTH", "ann", "pw");
      caller.text("AUTH", "ann", "pw");
      assertThat(caller.text("ACL", "LOAD")).isEqualTo("OK");
      assertThatThrownBy(() -> caller.text("PING")).isInstanceOf(UncheckedIOException.class);
      assertThatThrownBy(() -> other.text("PING")).isInstanceOf(UncheckedIOException.class);
      assertThat(bystander.text("ACL", "WHOAMI")).isEqualTo("default");
    }
  }

  @Test
  void shouldLoadAndSaveUsersAsRedisDoes() throws Exception {
    Path file = aclFile(USERS);
    Path theirFile = Files.writeString(directory.resolve("theirs.acl"), USERS);
    try (InProcessServer ours =
            InProcessServer.start(directory, "--appendonly", "no", "--aclfile", file.toString());
        RealRedis real = RealRedis.start("--aclfile", theirFile.toString())) {
      for (RespClient client : List.of(ours.client(), real.client())) {
        assertThat(client.text("AUTH", "ann", "pw")).isEqualTo("OK");
        assertThat(client.text("AUTH", "default", "")).isEqualTo("OK");
        client.text("ACL", "SETUSER", "bert", "on", "nopass", "+@read", "%R~x");
        assertThat(client.text("ACL", "SAVE")).isEqualTo("OK");
        client.text("ACL", "DELUSER", "bert", "ann");
        assertThat(client.text("ACL", "LOAD")).isEqualTo("OK");
      }
      assertThat(Files.readString(file)).isEqualTo(Files.readString(theirFile));
      assertThat(ours.client().text("ACL", "LIST")).isEqualTo(real.client().text("ACL", "LIST"));

      for (String bad :
          List.of(
              "foo bar",
              "user",
              "user x +nosuch",
              "user ann on",
              "user x (+get",
              "# no comment",
              "user x\nuser y foo\nbogus",
              "user x ~a ~*",
              "user x on #abc")) {
        Files.writeString(file, USERS + bad + "\n");
        Files.writeString(theirFile, USERS + bad + "\n");
        String reply = RespClient.render(ours.client().call("ACL", "LOAD")).trim();
        String expected = RespClient.render(real.client().call("ACL", "LOAD")).trim();
        assertThat(reply).isEqualTo(expected.replace(theirFile.toString(), file.toString()));
      }
      assertThat(ours.client().text("ACL", "LIST")).isEqualTo(real.client().text("ACL", "LIST"));
      Files.delete(file);
      assertThat(((RespError) ours.client().call("ACL", "LOAD")).text())
          .isEqualTo(
              "ERR Error loading ACLs, opening file '" + file + "': No such file or directory");
      assertThat(ours.client().call("MULTI")).isEqualTo("OK");
      ours.client().call("ACL", "SAVE");
      ours.client().call("ACL", "LOAD");
      assertThat(ours.client().wire("EXEC")).isEqualTo("*2\r\n+OK\r\n+OK\r\n");
      assertThat(file).isRegularFile();
    }
  }

  @Test
  void shouldDisconnectUsersRemovedFromTheFile() throws Exception {
    Path file = aclFile(USERS);
    try (InProcessServer server =
            InProcessServer.start(directory, "--appendonly", "no", "--aclfile", file.toString());
        RespClient ann = RespClient.connect(server.port())) {
      ann.text("AUTH", "ann", "pw");
      Files.writeString(file, "user default on nopass ~* &* +@all\n");
      assertThat(server.client().text("ACL", "LOAD")).isEqualTo("OK");
      assertThat(ann.isAtEnd()).isTrue();
      assertThat(server.client().text("ACL", "USERS")).isEqualTo("[default]");
    }
  }

  @Test
  void requirepassShouldApplyToADefaultUserThatTheFileLeavesOut() throws Exception {
    String file = aclFile("user ann on >pw ~* +@all\n").toString();
    try (InProcessServer server =
        InProcessServer.start("--aclfile", file, "--requirepass", "one")) {
      assertDemands(server, "one");
      RespClient admin = server.connect();
      admin.text("AUTH", "one");
      assertThat(admin.text("ACL", "LOAD")).isEqualTo("OK");
      assertDemands(server, "one");

      admin.text("CONFIG", "SET", "requirepass", "two");
      admin.text("ACL", "LOAD");
      assertDemands(server, "two");

      admin.text("ACL", "SAVE");
      server.stop();
      server.restart();
      assertDemands(server, "two");
    }
  }

  @Test
  void aDefaultUserOfTheFileShouldOverrideRequirepassUntilItIsRemoved() throws Exception {
    String file = aclFile("user default on >filed ~* +@all\n").toString();
    try (InProcessServer server =
        InProcessServer.start("--aclfile", file, "--requirepass", "one")) {
      assertDemands(server, "filed");
      RespClient admin = server.connect();
      admin.text("AUTH", "filed");
      aclFile("");
      admin.text("ACL", "LOAD");
      assertDemands(server, "one");

      admin.text("CONFIG", "SET", "requirepass", "");
      admin.text("ACL", "LOAD");
      assertThat(server.connect().text("PING")).isEqualTo("PONG");
    }
  }

  @Test
  void aStartShouldWarnOfARequirepassThatTheDefaultUserOverrides() throws Exception {
    String file = aclFile("user default on >filed ~* +@all\n").toString();
    try (LiveServer server = LiveServer.start("--aclfile", file, "--requirepass", "edited")) {
      assertThat(server.log()).contains("requirepass is ignored");
    }
    try (LiveServer server = LiveServer.start("--aclfile", file, "--requirepass", "filed")) {
      assertThat(server.log()).doesNotContain("requirepass is ignored");
    }
  }

  @Test
  void requirepassShouldApplyToADefaultUserThatWasSavedWithoutAPassword() throws Exception {
    String file = aclFile("user default on nopass ~* +@all\n").toString();
    try (InProcessServer server =
        InProcessServer.start("--aclfile", file, "--requirepass", "one")) {
      assertDemands(server, "one");
    }
    try (InProcessServer server =
        InProcessServer.start(
            "--requirepass", "one", "--user", "default", "on", "nopass", "~*", "+@all")) {
      assertDemands(server, "one");
    }
  }

  private static void assertDemands(InProcessServer server, String password) {
    RespClient client = server.connect();
    assertThat(client.wire("FLUSHALL")).startsWith("-NOAUTH");
    for (String other : List.of("one", "two", "filed")) {
      assertThat(client.wire("AUTH", other)).startsWith(other.equals(password) ? "+OK" : "-WRONG");
    }
    assertThat(client.text("FLUSHALL")).isEqualTo("OK");
  }

  @Test
  void shouldNotStartWithInvalidOrConflictingUserDefinitions() throws Exception {
    Path file = aclFile("user ann on +nosuch\n");
    assertThatThrownBy(() ->
            InProcessServer.start(directory, "--appendonly", "no", "--aclfile", file.toString()))
        .isInstanceOf(UncheckedIOException.class)
        .hasMessageContaining("+nosuch");
    Path both = Files.writeString(directory.resolve("both.conf"), "user ann on\n");
    assertThatThrownBy(() ->
            InProcessServer.start(
                directory, "--include", both.toString(), "--aclfile", file.toString()))
        .isInstanceOf(UncheckedIOException.class)
        .hasMessageContaining("one or the other");
  }

  @Test
  void shouldLoadUsersFromTheConfigurationFile() throws Exception {
    Path lines =
        Files.writeString(
            directory.resolve("users.conf"),
            "user default on >secret ~* &* +@all\nuser ann on nopass ~a* (+get ~b*) +@read\n");
    try (InProcessServer server =
        InProcessServer.start(directory, "--appendonly", "no", "--include", lines.toString())) {
      assertThat(server.client().wire("GET", "a")).startsWith("-NOAUTH");
      assertThat(server.client().text("AUTH", "ann", "x")).isEqualTo("OK");
      assertThat(server.client().wire("GET", "b1")).isEqualTo("$-1\r\n");
      assertThat(server.client().wire("GET", "c1")).startsWith("-NOPERM");
      assertThat(server.client().text("AUTH", "secret")).isEqualTo("OK");
    }
  }
}
