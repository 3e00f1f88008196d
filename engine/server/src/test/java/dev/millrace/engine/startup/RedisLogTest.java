package dev.millrace.engine.startup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.following.FollowerParts;
import dev.millrace.engine.persistence.files.OldLogs;
import dev.millrace.engine.recovery.RedisManifest;
import dev.millrace.engine.server.Server;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests startup from an AOF written by redis-server. */
@Timeout(120)
@Tag("server")
class RedisLogTest {
  private static final String MANIFEST = "appendonly.aof.manifest";
  private static final String LAST = "appendonly.aof.2.incr.aof";
  private static final String[] DEBUG = {"--enable-debug-command", "yes"};
  private static final String[] WITH_AOF = {"--appendonly", "yes", "--save", ""};

  @TempDir static Path original;
  private static String originalDigest = "";

  @TempDir Path directory;

  @BeforeAll
  static void writeDefaultAof() {
    originalDigest = writeRedisAof(original);
  }

  /** Copies the AOF that redis-server wrote with default settings. */
  private void useOriginal() throws IOException {
    copy(original.resolve("appendonlydir"), directory.resolve("appendonlydir"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"yes", "no"})
  void shouldImportEveryKeyAndKeepTheOriginalAof(String preamble) throws Exception {
    String digest =
        writeRedisAof(
            directory, "--aof-use-rdb-preamble", preamble, "--aof-timestamp-enabled", "yes");
    Map<String, String> before = contents(directory.resolve("appendonlydir"));

    try (InProcessServer server = InProcessServer.start(directory, WITH_AOF)) {
      assertDataset(server, digest);
      assertThat(contents(renamedAof("appendonlydir"))).isEqualTo(before);
      server.client().text("SET", "written", "since");
      assertThat(server.infoNumber("replication", "master_repl_offset")).isPositive();
    }
    try (InProcessServer again = InProcessServer.start(directory, WITH_AOF)) {
      assertThat(again.client().text("GET", "written")).isEqualTo("since");
      again.client().text("DEL", "written");
      assertDataset(again, digest);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"yes", "no"})
  void shouldLoadAPreRedis7SingleFileAof(String preamble) throws Exception {
    String digest = writeRedisAof(directory, "--aof-use-rdb-preamble", preamble);
    Path log = directory.resolve("appendonlydir");
    Path single = directory.resolve("appendonly.aof");
    try (OutputStream out = Files.newOutputStream(single)) {
      for (String file : List.of(preamble.equals("yes") ? "base.rdb" : "base.aof", "incr.aof")) {
        Files.copy(log.resolve("appendonly.aof.2." + file), out);
      }
    }
    OldLogs.delete(log);
    byte[] bytes = Files.readAllBytes(single);

    try (InProcessServer server = InProcessServer.start(directory, WITH_AOF)) {
      assertDataset(server, digest);
    }
    assertThat(single).doesNotExist();
    assertThat(renamedAof("appendonly.aof")).hasBinaryContent(bytes);
  }

  @ParameterizedTest
  @CsvSource({"appendonly.aof.manifest, file appendonly.aof seq 1 type b", "temp_x.manifest, ''"})
  void shouldLoadASingleFileAofAfterAnInterruptedRedisUpgrade(String left, String text)
      throws Exception {
    Files.writeString(
        directory.resolve("appendonly.aof"), "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n");
    Path log = Files.createDirectory(directory.resolve("appendonlydir"));
    Files.writeString(log.resolve(left), text.isEmpty() ? "" : text + "\n");
    Path copy = Files.createDirectory(directory.resolve("copy"));
    copy(log, copy.resolve("appendonlydir"));
    Files.copy(directory.resolve("appendonly.aof"), copy.resolve("appendonly.aof"));
    try (RealRedis redis = RealRedis.startIn(copy, WITH_AOF)) {
      assertThat(redis.client().text("GET", "k")).isEqualTo("v");
    }
    for (int start = 0; start < 2; start++) {
      try (InProcessServer server = InProcessServer.start(directory, WITH_AOF)) {
        assertThat(server.client().text("GET", "k")).isEqualTo("v");
      }
    }
  }

  @Test
  @Tag("long")
  void shouldLoseNoDataIfTheImportCrashes() throws Exception {
    useOriginal();
    Path crashed = Files.createDirectory(directory.resolve("crashed"));
    int port = ServerProcess.freePort();
    String[] slowly = {"--appendonly", "yes", "--save", "", "--rdb-key-save-delay", "30000"};
    Server server = InProcessServer.prepare(directory, port, () -> {}, slowly);
    CompletableFuture<Void> started =
        CompletableFuture.runAsync(() -> {
          try {
            server.start();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
    // Simulate a crash while the import is writing the base snapshot.
    await().until(() -> find(".*import") != null && contents(importDirectory()).size() > 2);
    assertThat(started).isNotDone();
    copy(directory.resolve("appendonlydir"), crashed.resolve("appendonlydir"));
    copy(importDirectory(), crashed.resolve(String.valueOf(importDirectory().getFileName())));
    started.join();
    assertThat(server.stop().isClean()).isTrue();

    try (InProcessServer again = InProcessServer.start(crashed, WITH_AOF)) {
      assertDataset(again, originalDigest);
    }
    try (Stream<Path> left = Files.list(crashed)) {
      assertThat(left).as("the log, and the redis-server's").hasSize(2);
    }

    // Simulate a crash after the Redis AOF was renamed, but before the imported AOF took its place.
    Path renamedAof = renamedAof("appendonlydir");
    Files.move(
        directory.resolve("appendonlydir"),
        renamedAof.resolveSibling(renamedAof.getFileName() + ".import"));
    try (InProcessServer again = InProcessServer.start(directory, WITH_AOF)) {
      assertDataset(again, originalDigest);
      assertThat(renamedAof("appendonlydir")).isEqualTo(renamedAof);
    }
  }

  @Test
  void anImportShouldStayBehindASymbolicLink(@TempDir Path volume) throws Exception {
    useOriginal();
    Path link = directory.resolve("appendonlydir");
    Path target = Files.move(link, volume.resolve("aof"));
    Files.createSymbolicLink(link, target);
    for (int start = 0; start < 2; start++) {
      try (InProcessServer server = InProcessServer.start(directory, WITH_AOF)) {
        assertDataset(server, originalDigest);
      }
      assertThat(link).isSymbolicLink();
      assertThat(target)
          .isDirectoryContaining("glob:**/base-*.rdb")
          .isDirectoryContaining("glob:**/appendonlydir.redis-*");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "a command cut short, yes, ",
    "a command cut short, no, Unexpected end of file reading the append only file",
    "an open transaction, yes, ",
    "an open transaction, no, aof-load-truncated",
    "garbage, yes, no valid command at offset",
    "an unknown command, yes, unknown command 'FOO'",
    "a file cut short before another, yes, this is not the last file",
    "no last file, yes, appendonly.aof.2.incr.aof length. stat: No such file or directory",
    "an empty manifest, yes, Found an empty AOF manifest",
    "a manifest of garbage, yes, 'Invalid AOF manifest file format, at line 1: ''garbage'''",
  })
  void shouldHandleCorruptionAsRedisDoes(
      String damage, String loadTruncated, @Nullable String refusal) throws Exception {
    useOriginal();
    Path log = directory.resolve("appendonlydir");
    damage(damage, log);
    Map<String, String> damaged = contents(log);
    Path copy = Files.createDirectory(directory.resolve("copy"));
    copy(log, copy.resolve("appendonlydir"));
    String[] arguments = {
      "--appendonly", "yes", "--save", "", "--aof-load-truncated", loadTruncated
    };

    if (refusal == null) {
      try (RealRedis redis = RealRedis.startIn(copy, with(arguments, DEBUG));
          InProcessServer server = InProcessServer.start(directory, arguments)) {
        // The truncated AOF may lack the DEL of an expired key. Each server then has to expire that
        // key itself, so wait until the digests match.
        await().untilAsserted(() -> assertThat(server.digest()).isEqualTo(redis.digest()));
        assertThat(contents(renamedAof("appendonlydir"))).isEqualTo(damaged);
      }
    } else {
      assertThatThrownBy(() -> RealRedis.startIn(copy, arguments).close());
      assertThatThrownBy(() -> InProcessServer.start(directory, arguments))
          .hasMessageContaining(refusal)
          .hasMessageContaining("appendonly.aof");
      assertThat(contents(log)).isEqualTo(damaged);
      assertThat(find(".*redis-\\d+")).isNull();
    }
  }

  @ParameterizedTest
  @CsvSource({"no, no", "yes, no", "no, yes"})
  void shouldLoadAMillraceAofModifiedByRedis(String rewritten, String timestamps) throws Exception {
    try (InProcessServer server = InProcessServer.start(directory, WITH_AOF)) {
      server.client().text("SET", "first", "ours");
    }
    try (RealRedis redis =
        RealRedis.startIn(directory, with(WITH_AOF, "--aof-timestamp-enabled", timestamps))) {
      redis.client().text("SET", "then", "theirs");
      if (rewritten.equals("yes")) {
        redis.client().text("BGREWRITEAOF");
        await().until(() -> redis.infoNumber("persistence", "aof_rewrite_in_progress") == 0);
      }
      redis.client().text("SET", "last", "theirs");
      redis.stop();
    }
    try (InProcessServer again = InProcessServer.start(directory, WITH_AOF)) {
      assertThat(again.client().call("EXISTS", "first", "then", "last")).isEqualTo(3L);
    }
  }

  @Test
  void shouldLeaveARedisAofUntouchedUntilAppendonlyIsEnabled() throws Exception {
    useOriginal();
    Path log = directory.resolve("appendonlydir");
    Map<String, String> before = contents(log);
    try (InProcessServer server = InProcessServer.start(directory, "--appendonly", "no")) {
      assertThat(server.client().text("DBSIZE")).isEqualTo("0");
      assertThat(server.client().text("DEBUG", "LOADAOF")).isEqualTo("OK");
      assertDataset(server, originalDigest);
      assertThat(contents(log)).isEqualTo(before);
      server.client().text("FLUSHALL");
      server.client().text("SET", "k", "v");
      server.client().text("CONFIG", "SET", "appendonly", "yes");
      await().until(() -> contents(log).keySet().stream().anyMatch(RedisManifest::isMillraceFile));
      await().until(() -> server.infoNumber("persistence", "aof_rewrite_in_progress") == 0);
      await().until(() -> !Files.exists(directory.resolve("appendonlydir.previous")));
      assertThat(contents(renamedAof("appendonlydir"))).isEqualTo(before);
    }
    try (InProcessServer again = InProcessServer.start(directory, WITH_AOF)) {
      assertThat(again.client().text("GET", "k")).isEqualTo("v");
      assertThat(again.client().text("DBSIZE")).isEqualTo("1");
    }
  }

  @Test
  void theWritesAfterATransactionThatValkeyLeftOpenShouldBeImported() throws IOException {
    Files.write(
        directory.resolve("appendonly.aof"),
        FollowerParts.bytes(
            "MULTI", "SET torn 1", "SET a 1", "MULTI", "SET b 1", "EXEC", "SET c 1"));
    try (InProcessServer server = InProcessServer.start(directory, WITH_AOF)) {
      assertThat(server.client().call("EXISTS", "torn", "a", "b", "c")).isEqualTo(4L);
    }
  }

  private static String[] with(String[] some, String... more) {
    return Stream.concat(Stream.of(some), Stream.of(more)).toArray(String[]::new);
  }

  /**
   * Makes redis-server write an AOF with all data types and a rewrite halfway through. Returns the
   * dataset digest.
   */
  private static String writeRedisAof(Path directory, String... arguments) {
    try (RealRedis redis = RealRedis.startIn(directory, with(with(WITH_AOF, DEBUG), arguments))) {
      RespClient client = redis.client();
      fill(client, "before");
      client.text("FUNCTION", "LOAD", library("early"));
      client.text("BGREWRITEAOF");
      await()
          .until(() ->
              redis.infoNumber("persistence", "aof_rewrite_in_progress") == 0
                  && redis.infoNumber("persistence", "aof_rewrite_scheduled") == 0);
      assertThat(directory.resolve("appendonlydir").resolve(LAST)).exists();
      fill(client, "after");
      client.text("FUNCTION", "LOAD", library("late"));
      client.text("SELECT", "0");
      client.text("DEL", "before:list:small");
      client.text("PERSIST", "before:mortal");
      client.text("SET", "brief", "v", "PX", "1");
      await().until(() -> client.text("EXISTS", "brief").equals("0"));
      String digest = redis.digest();
      redis.stop();
      return digest;
    }
  }

  private static String library(String name) {
    return "#!lua name=%1$s\nredis.register_function('%1$s', function() return '%1$s' end)"
        .formatted(name);
  }

  private static void fill(RespClient client, String prefix) {
    for (int database : new int[] {9, 0}) {
      client.text("SELECT", database);
      for (String size : List.of("small", "large")) {
        String key = prefix + ":%s:" + size;
        int elements = size.equals("small") ? 5 : database == 0 ? 600 : 20;
        for (int i = 0; i < elements; i++) {
          client.send("RPUSH", key.formatted("list"), "element " + i);
          client.send("SADD", key.formatted("set"), i, "member " + i);
          client.send("ZADD", key.formatted("zset"), i / 8.0, "member " + i);
          client.send("HSET", key.formatted("hash"), "field " + i, "value " + i);
          client.send("XADD", key.formatted("stream"), i + 1 + "-1", "field", "value " + i);
          for (int reply = 0; reply < 5; reply++) {
            client.read();
          }
        }
      }
      client.text("SPOP", prefix + ":set:large", "20");
      client.text("XGROUP", "CREATE", prefix + ":stream:large", "g", "0");
      client.text(
          "XREADGROUP", "GROUP", "g", "c", "COUNT", "9", "STREAMS", prefix + ":stream:large", ">");
      client.text("XACK", prefix + ":stream:large", "g", "3-1");
      client.text("XDEL", prefix + ":stream:large", "4-1", "600-1");
      client.text("PFADD", prefix + ":hll", "a", "b", "c");
      client.text("SETBIT", prefix + ":bits", "10000", "1");
      client.text("SET", prefix + ":binary", new byte[] {0, -1, 13, 10, '#', '*'});
      client.text("SET", prefix + ":mortal", "v", "EX", "5000");
      client.text("PEXPIREAT", prefix + ":list:large", "4102444800123");
    }
    client.text("MULTI");
    client.text("INCRBYFLOAT", prefix + ":float", "0.1");
    client.text("SELECT", "3");
    client.text("SET", prefix + ":elsewhere", "v");
    client.text("EXEC");
    client.text("EVAL", "for i = 1, 9 do redis.call('INCR', KEYS[1] .. i) end", "1", prefix);
    client.text("SELECT", "0");
  }

  private static void assertDataset(Peer server, String digest) {
    RespClient client = server.client();
    assertThat(server.digest()).isEqualTo(digest);
    assertThat(client.call("PEXPIRETIME", "after:list:large")).isEqualTo(4102444800123L);
    assertThat(client.call("TTL", "before:mortal")).isEqualTo(-1L);
    assertThat(client.text("FCALL", "early", "0")).isEqualTo("early");
    assertThat(client.text("FCALL", "late", "0")).isEqualTo("late");
    assertThat(server.infoNumber("persistence", "loading")).isZero();
  }

  private static void damage(String how, Path log) throws IOException {
    Path last = log.resolve(LAST);
    switch (how) {
      case "a command cut short" -> shorten(last);
      case "an open transaction" ->
          append(last, "*1\r\n$5\r\nMULTI\r\n*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n");
      case "garbage" -> append(last, "garbage");
      case "an unknown command" -> append(last, "*1\r\n$3\r\nFOO\r\n");
      case "a file cut short before another" -> {
        Files.copy(last, log.resolve("appendonly.aof.3.incr.aof"));
        append(log.resolve(MANIFEST), "file appendonly.aof.3.incr.aof seq 3 type i\n");
        shorten(last);
      }
      case "no last file" -> Files.delete(last);
      case "an empty manifest" -> Files.writeString(log.resolve(MANIFEST), "");
      case "a manifest of garbage" -> Files.writeString(log.resolve(MANIFEST), "garbage\n");
      default -> throw new IllegalArgumentException(how);
    }
  }

  private static void shorten(Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    Files.write(file, java.util.Arrays.copyOf(bytes, bytes.length - 5));
  }

  private static void append(Path file, String text) throws IOException {
    Files.writeString(file, text, StandardCharsets.US_ASCII, StandardOpenOption.APPEND);
  }

  private Path renamedAof(String log) throws IOException {
    return Objects.requireNonNull(find(log + "\\.redis-\\d+"));
  }

  private Path importDirectory() throws IOException {
    return Objects.requireNonNull(find(".*\\.import"));
  }

  private @Nullable Path find(String name) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .filter(file -> String.valueOf(file.getFileName()).matches(name))
          .findFirst()
          .orElse(null);
    }
  }

  private static Map<String, String> contents(Path log) {
    Map<String, String> contents = new TreeMap<>();
    try (Stream<Path> files = Files.list(log)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        contents.put(String.valueOf(file.getFileName()), read(file));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return contents;
  }

  private static String read(Path file) throws IOException {
    try {
      return Files.readString(file, StandardCharsets.ISO_8859_1);
    } catch (NoSuchFileException e) {
      return "gone meanwhile";
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    Files.createDirectory(to);
    for (Map.Entry<String, String> file : contents(from).entrySet()) {
      Files.writeString(to.resolve(file.getKey()), file.getValue(), StandardCharsets.ISO_8859_1);
    }
  }
}
