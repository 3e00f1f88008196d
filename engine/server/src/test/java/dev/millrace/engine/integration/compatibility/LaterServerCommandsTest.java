package dev.millrace.engine.integration.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests features added after Redis 7.0: directives, INFO fields, and the commands for clients,
 * scripts, ACLs and administration.
 */
@Timeout(120)
@Tag("server")
class LaterServerCommandsTest {
  private InProcessServer server;
  private RespClient client;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    Path users =
        Files.writeString(
            directory.resolve("users.acl"),
            "user app on >secret ~a* alldbs +@all -set (alldbs +ping)\n");
    server =
        InProcessServer.start(directory, "--redis-version", "8.8", "--aclfile", users.toString());
    client = server.client();
  }

  @AfterEach
  void stop() {
    server.close();
  }

  private String run(String line) {
    return RespClient.render(client.call((Object[]) line.split(" ", -1)));
  }

  @Test
  void clientInfoShouldCountWatchedKeysBytesAndCommands() {
    try (RespClient fresh = RespClient.connect(server.port())) {
      fresh.call("WATCH", "a", "b", "a");
      assertThat(fresh.text("CLIENT", "INFO"))
          .contains(" multi=-1 watch=2 qbuf=", " tot-net-in=62 tot-net-out=5 tot-cmds=1");
      fresh.call("UNWATCH");
      assertThat(fresh.text("CLIENT", "INFO")).contains(" watch=0 ");
    }
  }

  @Test
  void commandInfoAndDocsShouldIncludeChangesMadeAfterRedis70() {
    assertThat(run("COMMAND INFO blpop wait")).doesNotContain("noscript");
    assertThat(run("COMMAND INFO cluster|slots")).contains("loading");
    assertThat(run("COMMAND INFO scan")).contains("response_policy:special");
    assertThat(run("COMMAND GETKEYS get")).contains("Invalid number of arguments");
    assertThat(run("COMMAND DOCS geosearch")).contains("BYPOLYGON");
    assertThat(run("COMMAND DOCS hsetex")).contains("key-condition");
  }

  @Test
  void theTimeCommandShouldReturnTheCurrentTimeInsideAScript() {
    assertThat(
            client.text(
                "EVAL",
                "local t = redis.call('time')[2] while redis.call('time')[2] == t do end return 1",
                0))
        .isEqualTo("1");
  }

  @Test
  void cjsonShouldHaveAnOptionThatPreservesEmptyArrays() {
    String roundTrip = "return cjson.encode(cjson.decode('[[],{},[1]]'))";
    assertThat(client.text("EVAL", roundTrip, 0)).isEqualTo("[{},{},[1]]");
    assertThat(client.text("EVAL", "cjson.decode_array_with_array_mt(true) " + roundTrip, 0))
        .isEqualTo("[[],{},[1]]");
  }

  @Test
  void commandLogShouldShowTheSlowLog() {
    run("CONFIG SET slowlog-log-slower-than -1");
    run("CONFIG RESETSTAT");
    run("CONFIG SET slowlog-log-slower-than 0");
    run("ECHO marker");
    run("CONFIG SET slowlog-log-slower-than -1");

    assertThat(run("COMMANDLOG GET -1 slow")).contains("marker").isEqualTo(run("SLOWLOG GET -1"));
    assertThat(run("COMMANDLOG RESET slow")).isEqualTo("OK");
    assertThat(run("COMMANDLOG LEN SLOW")).isEqualTo("0");
    assertThat(server.infoField("commandstats", "cmdstat_echo")).contains(",slowlog_count=1,");
    assertThat(server.infoNumber("stats", "slowlog_commands_count")).isEqualTo(2);
    run("CONFIG RESETSTAT");
    assertThat(server.info("stats"))
        .containsEntry("slowlog_commands_count", "0")
        .containsEntry("client_output_buffer_limit_disconnections", "0");
  }

  @Test
  void commandLogShouldRecordLargeRequestsAndReplies() {
    String value = "v".repeat(1000);
    run("CONFIG SET commandlog-request-larger-than 1029 commandlog-reply-larger-than 1009");
    run("SET k " + value.substring(1));
    run("GET k");
    run("SET k " + value);
    run("MULTI");
    run("PING");
    run("GET k");
    run("EXEC");
    client.call("EVAL", "return #redis.call('GET', 'k')", 0);
    client.sendRaw(("ECHO " + value + value + "\r\n").getBytes(StandardCharsets.US_ASCII));
    client.read();

    assertThat(logged("large-reply")).containsExactly("2009 ECHO", "1009 GET");
    assertThat(logged("large-request")).containsExactly("2007 ECHO", "1029 SET");
    run("CONFIG SET commandlog-large-request-max-len 1");
    run("AUTH " + value + value);
    assertThat(run("COMMANDLOG GET -1 large-request")).contains("(redacted)").doesNotContain("vv");
    run("COMMANDLOG RESET large-request");
    assertThat(logged("large-request")).isEmpty();
    assertThat(run("COMMANDLOG LEN large-reply")).isEqualTo("2");
  }

  /** Returns the size and command name of each COMMANDLOG entry of the given type. */
  private List<String> logged(String type) {
    return ((List<?>) Objects.requireNonNull(client.call("COMMANDLOG", "GET", -1, type)))
        .stream()
            .map(entry -> (List<?>) entry)
            .map(entry ->
                entry.get(2) + " " + RespClient.render(((List<?>) entry.get(3)).getFirst()))
            .toList();
  }

  @Test
  void startupShouldFailOnAnUnknownUnixSocketGroup(@TempDir Path directory) {
    assertThatThrownBy(() ->
            InProcessServer.start(
                directory, "--unixsocket", "s", "--unixsocketgroup", "no-such-group"))
        .hasStackTraceContaining("unixsocketgroup 'no-such-group'");
  }

  @Test
  void everyCommandWithNumkeysShouldHaveTheMovablekeysFlag() {
    assertThat((List<?>) client.call("COMMAND"))
        .map(RespClient::render)
        .filteredOn(command -> command.contains("keynum"))
        .anyMatch(command -> command.startsWith("[msetex,"))
        .allMatch(command -> command.contains("movablekeys"));
    assertThat(run("COMMAND DOCS client|kill client|list")).contains("MAXAGE", "NOT-LIB-VER");
  }

  @Test
  void aCancelledSaveShouldWriteNoFile() {
    assertThat(run("BGSAVE CANCEL")).contains("not in progress or scheduled");
    run("MULTI");
    run("BGSAVE");
    run("BGSAVE CANCEL");
    assertThat(run("EXEC")).contains("Scheduled background saving cancelled");

    run("DEBUG POPULATE 100");
    run("CONFIG SET rdb-key-save-delay 100000");
    run("BGSAVE SCHEDULE");
    await().until(() -> server.infoNumber("persistence", "rdb_bgsave_in_progress") == 1);
    assertThat(run("BGSAVE CANCEL")).isEqualTo("Background saving cancelled");
    await().until(() -> server.infoNumber("persistence", "rdb_bgsave_in_progress") == 0);

    assertThat(server.directory().resolve("dump.rdb")).doesNotExist();
    assertThat(server.info("persistence")).containsEntry("rdb_last_bgsave_status", "ok");
    run("CONFIG SET rdb-key-save-delay 0");
  }

  @Test
  void redis70ModeShouldHideNewerCommandsAndFields() {
    try (InProcessServer old = InProcessServer.start()) {
      RespClient oldClient = old.client();
      assertThat(oldClient.text("CLIENT", "INFO")).doesNotContain("watch=", "tot-cmds=");
      assertThat(oldClient.text("INFO", "everything"))
          .doesNotContain(
              "listener0",
              "eventloop_",
              "peak_time",
              "rdb_saves_consecutive",
              "expired_keys_active");
      assertThat(oldClient.wire("CONFIG", "SET", "notify-keyspace-events", "hS"))
          .contains("Invalid event class");
      assertThat(oldClient.wire("BGSAVE", "CANCEL")).contains("syntax error");
      assertThat(oldClient.wire("SHUTDOWN", "SAFE")).contains("syntax error");
      assertThat(oldClient.wire("COMMANDLOG", "LEN", "slow")).contains("unknown command");
      assertThat(oldClient.text("EVAL", "return type(cjson.decode_array_with_array_mt)", 0))
          .isEqualTo("nil");
    }
  }

  @Test
  void shouldEnforceAValkeyAclFile() {
    assertThat(run("AUTH app secret")).isEqualTo("OK");

    assertThat(run("SET a 1"))
        .contains("NOPERM User app has no permissions to run the 'set' command");
    assertThat(run("GET b")).contains("NOPERM No permissions to access a key");
    assertThat(run("ACL LOG")).contains("entry-id", "timestamp-created");
    assertThat(server.info("stats"))
        .containsEntry("acl_access_denied_cmd", "1")
        .containsEntry("acl_access_denied_key", "1");
  }

  @Test
  void aclRulesForUnimplementedCommandsShouldBeKept() {
    run("ACL SETUSER app +@all -vadd -@array -ft.config +ft.config|get");
    assertThat(run("ACL LIST")).contains("+@all -vadd -@array -ft.config +ft.config|get");
  }

  @Test
  void aclRulesShouldAcceptUnimplementedCommandsButRejectTypos() {
    assertThat(run("ACL SETUSER app +ft.config|get -vadd -ts.add")).isEqualTo("OK");
    assertThat(run("ACL SETUSER app -flushal")).contains("Unknown command");
    assertThat(run("ACL SETUSER app -BACKUP +bless|get -sexpire -phset -@pathhash +config|info"))
        .isEqualTo("OK");
    assertThat(run("ACL SETUSER app -phexpire")).contains("Unknown command");
    assertThat(run("ACL SETUSER app -config|inf")).contains("Unknown command");
  }

  @ParameterizedTest
  @EnumSource
  void aclRulesShouldAcceptEveryCommandOfAStockServer(LaterPeers peer) {
    try (RealRedis stock = peer.start()) {
      assertThat((List<?>) stock.client().call("COMMAND", "LIST"))
          .map(RespClient::render)
          .contains("config|get")
          .filteredOn(name -> !run("ACL SETUSER app +" + name + " -" + name).equals("OK"))
          .isEmpty();
    }
  }

  @Test
  void anAclFileErrorShouldNameTheRuleButNoPassword() throws IOException {
    Files.writeString(server.directory().resolve("users.acl"), "user app db=1 nonsense <secret\n");

    assertThat(run("ACL LOAD"))
        .contains("'db=1': Millrace cannot restrict", "'nonsense': Syntax error")
        .doesNotContain("secret");
  }

  @Test
  void clientListAndClientKillShouldSupportValkeyFilters() {
    try (RespClient other = server.connect()) {
      other.call("CLIENT", "SETNAME", "worker");
      other.call("SELECT", 3);
      String id = other.text("CLIENT", "ID");

      assertThat(run("CLIENT LIST DB 3 IP 127.0.0.1")).hasLineCount(1).contains("name=worker");
      assertThat(run("CLIENT LIST NOT-NAME worker FLAGS N"))
          .hasLineCount(1)
          .doesNotContain("worker");
      assertThat(run("CLIENT LIST ID " + id + " 9999 DB 0")).isEmpty();
      assertThat(run("CLIENT KILL MAXAGE 9000")).isEqualTo("0");
      assertThat(run("CLIENT KILL ID 9999 " + id + " NOT-TYPE primary")).isEqualTo("1");
    }
  }

  @Test
  void scriptsShouldSupportTheNewerLuaApi() {
    String source =
        "return {type(os.clock()), server.call('blpop', 'none', 0), server.call('wait', 1, 0)}";
    client.call(
        "FUNCTION",
        "LOAD",
        "#!lua name=shop\n"
            + "server.register_function('one', function() return server.call('incr', 'n') end)");

    assertThat(client.wire("EVAL", source, 0)).isEqualTo("*3\r\n$6\r\nnumber\r\n$-1\r\n:0\r\n");
    assertThat(run("SCRIPT SHOW " + client.text("SCRIPT", "LOAD", source))).isEqualTo(source);
    assertThat(run("FCALL one 0")).isEqualTo("1");
  }

  @Test
  void errorsForUnimplementedCommandsShouldNameTheFeature() {
    assertThat(run("ARSET k 1 1")).contains("ERR unknown command 'ARSET'", "arrays");
    assertThat(run("vadd k")).contains("vector sets");
    assertThat(run("ARSET k 0 v")).contains("arrays");
  }

  @Test
  void readsShouldNotResetIdleTimeUnderLrmEviction() {
    run("SET k v");
    assertThat(run("CONFIG SET maxmemory-policy allkeys-lrm")).isEqualTo("OK");
    client.call(
        "RESTORE", "old", 0, Objects.requireNonNull(client.call("DUMP", "k")), "IDLETIME", 1000);

    run("GET old");
    assertThat(Long.parseLong(run("OBJECT IDLETIME old"))).isGreaterThanOrEqualTo(1000);
    run("APPEND old x");
    assertThat(Long.parseLong(run("OBJECT IDLETIME old"))).isLessThan(1000);
  }

  @Test
  void newerDirectivesShouldBeSettableAtRuntime() {
    assertThat(
            run(
                "CONFIG SET primaryuser u availability-zone z1 slowlog-entry-max-argc 2"
                    + " commandlog-execution-slower-than 0"))
        .isEqualTo("OK");
    run("MGET a b c");

    assertThat(run("SLOWLOG GET 1")).contains("(3 more arguments)");
    assertThat(run("CONFIG GET masteruser"))
        .isEqualTo(run("CONFIG GET primaryuser").replace("primary", "master"));
    assertThat(server.info("server")).containsEntry("availability_zone", "z1");
  }

  @Test
  void aValkeyReplicaShouldGetFieldTtlsInValkeyFormat() throws IOException {
    run("HSETEX h PXAT 4000000000000 FIELDS 1 f v");
    run("HSET h lasting v");
    run("XADD s IDMP p i * a 1");
    run("XGROUP CREATE s g 0");
    run("XREADGROUP GROUP g c STREAMS s >");
    byte[] rdb;
    try (RespClient replica = server.connect()) {
      replica.call("REPLCONF", "version", "9.1.0");
      replica.send("SYNC");
      String line = replica.nextLine();
      while (!line.contains("$")) {
        line = replica.nextLine();
      }
      rdb = replica.readBytes(Integer.parseInt(line.strip().substring(1)));
    }
    assertThat(new String(rdb, StandardCharsets.ISO_8859_1)).startsWith("VALKEY080");

    Path other = Files.createDirectory(server.directory().resolve("other"));
    Files.write(other.resolve("dump.rdb"), rdb);
    try (InProcessServer loaded = InProcessServer.start(other, "--appendonly", "no")) {
      assertThat(loaded.client().call("HPEXPIRETIME", "h", "FIELDS", 2, "f", "lasting"))
          .isEqualTo(List.of(4_000_000_000_000L, -1L));
      assertThat(loaded.digest()).isEqualTo(server.digest());
    }
  }

  @Test
  void debugListpackShouldAcceptSmallListsAndSets() {
    client.text("RPUSH", "list", "a");
    client.text("SADD", "set", "a");
    assertThat(client.text("DEBUG", "LISTPACK", "list")).startsWith("Listpack structure");
    assertThat(client.text("DEBUG", "LISTPACK", "set")).startsWith("Listpack structure");
  }

  @Test
  void aclCheckCmdShouldRejectAWrongNumberOfArguments() {
    assertThat(client.wire("EVAL", "return redis.acl_check_cmd('get')", 0))
        .startsWith("-ERR Wrong number of args for redis.acl_check_cmd()");
  }

  @Test
  void asRedis70AclCheckCmdShouldNotReadAMissingKey(@TempDir Path directory) throws IOException {
    try (InProcessServer old = InProcessServer.start(directory, "--redis-version", "7.0")) {
      RespClient limited = old.client();
      assertThat(limited.text("ACL", "SETUSER", "default", "resetkeys", "~a*")).isEqualTo("OK");
      String check = "return tostring(redis.acl_check_cmd('migrate', unpack(ARGV)))";
      assertThat(limited.text("EVAL", check, 0, "host", 1, "b")).isEqualTo("false");
      assertThat(limited.text("EVAL", check, 0, "host", 1)).isEqualTo("true");
    }
  }
}
