package dev.millrace.packages;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.BuildDirectory;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What people install, installed and used. */
@Timeout(120)
@Tag("server")
@Tag("long")
class PackagesTest {
  private static final Pattern FORMER_NAMES = Pattern.compile("slave|ziplist|lua-time-limit");
  private static final Path MADE = BuildDirectory.PATH.toAbsolutePath();

  @TempDir private Path directory;
  private final int port = ServerProcess.freePort();

  private static String made(String ending) throws IOException {
    try (Stream<Path> files = Files.list(MADE)) {
      return files
          .map(Path::toString)
          .filter(file -> file.endsWith(ending))
          .findFirst()
          .orElseThrow(() -> new IOException("no package that ends in " + ending));
    }
  }

  /** Runs a program in the directory, without the environment of this one; what it printed. */
  private String run(String... command) throws IOException, InterruptedException {
    Path output = directory.resolve("output");
    Process process =
        program(List.of(command)).redirectErrorStream(true).redirectOutput(output.toFile()).start();
    assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
    String printed = Files.readString(output);
    assertThat(process.exitValue()).as(printed).isZero();
    return printed;
  }

  private ProcessBuilder program(List<String> command) {
    ProcessBuilder builder = new ProcessBuilder(command).directory(directory.toFile());
    builder.environment().clear();
    builder.environment().putAll(Map.of("PATH", "/usr/sbin:/usr/bin:/sbin:/bin"));
    return builder;
  }

  /** Starts a server, writes, starts it again, and reads. */
  private void use(List<String> command) throws IOException, InterruptedException {
    for (int start = 1; start <= 2; start++) {
      try (ServerProcess server = started(command);
          RespClient client = RespClient.connect(port)) {
        assertThat(client.text("INCR", "starts")).isEqualTo(Integer.toString(start));
        assertThat(client.text("EVAL", "return redis.call('get', 'starts')", 0))
            .isEqualTo(Integer.toString(start));
        client.send("SHUTDOWN");
        assertThat(server.awaitEnd()).isTrue();
      }
    }
  }

  @Test
  void archiveShouldServeWhereNoJavaIs() throws Exception {
    run("tar", "-xzf", made(".tar.gz"), "--strip-components=1");
    Path data = Files.createDirectory(directory.resolve("data"));
    String program = directory.resolve("bin/millrace").toString();
    use(List.of(program, "server", "--port", Integer.toString(port), "--dir", data.toString()));
    assertThat(run(program, "aof", "verify", data.toString())).contains("Intact");

    // Refused if the classes it has kept were not for these files.
    String java = directory.resolve("lib/runtime/bin/java").toString();
    List<String> kept = new ArrayList<>(List.of(java));
    for (String flags : List.of("jvm", "program", "server")) {
      kept.add("@" + directory.resolve("lib/" + flags + ".flags"));
    }
    kept.addAll(
        List.of(
            "-XX:AOTMode=on",
            "-XX:AOTCache=" + directory.resolve("lib/server.aot"),
            "-cp",
            directory.resolve("lib") + "/*",
            "dev.millrace.engine.server.MillraceServer",
            "--version"));
    assertThat(run(kept.toArray(String[]::new))).startsWith("Millrace ");
  }

  @Test
  void configurationShouldExplainEveryDirectiveAndBeOne() throws Exception {
    run("tar", "-xzf", made(".tar.gz"), "--strip-components=1");
    String text = Files.readString(directory.resolve("conf/millrace.conf"));
    Pattern directive = Pattern.compile("(?m)^# .+[.]\n#([a-z0-9_-]+) (.+)$");
    List<String> named =
        directive.matcher(text).results().map((MatchResult line) -> line.group(1)).toList();
    Path active = directory.resolve("active.conf");
    Files.writeString(active, directive.matcher(text).replaceAll("$1 $2"));
    List<String> command = new ArrayList<>();
    command.addAll(List.of(directory.resolve("bin/millrace").toString(), "server"));
    command.addAll(List.of(active.toString(), "--port", Integer.toString(port)));
    command.addAll(List.of("--dir", directory.toString()));

    try (ServerProcess server = started(command);
        RespClient client = RespClient.connect(port)) {
      List<?> answer = (List<?>) Objects.requireNonNull(client.call("CONFIG", "GET", "*"));
      List<String> all =
          IntStream.range(0, answer.size() / 2)
              .mapToObj(i -> RespClient.render(answer.get(2 * i)))
              .filter(name -> !FORMER_NAMES.matcher(name).find())
              .toList();
      assertThat(named).containsExactlyInAnyOrderElementsOf(all);
      assertThat(server.process().isAlive()).isTrue();
    }
  }

  @Test
  void debShouldInstallAServiceWithAUserOfItsOwn() throws Exception {
    String install =
        """
        dpkg -i "$1" && cd /var/lib/millrace
        run=$(sed -n 's/^ExecStart=//p' /usr/lib/systemd/system/millrace.service)
        exec su -s /bin/sh millrace -c "exec $run --port $2"
        """;
    String port = Integer.toString(this.port);
    List<String> command = apart(Path.of("/"), "sh", "-ec", install, "sh", made(".deb"), port);
    try (ServerProcess server = started(command);
        RespClient client = RespClient.connect(this.port)) {
      assertThat(client.text("CONFIG", "GET", "dir")).isEqualTo("[dir, /var/lib/millrace]");
      assertThat(client.text("SET", "a", 1)).isEqualTo("OK");
      assertThat(client.text("CONFIG", "REWRITE")).isEqualTo("OK");
      assertThat(client.text("INFO", "server")).contains("config_file:/etc/millrace/millrace.conf");
      assertThat(server.process().isAlive()).isTrue();
    }
  }

  @Test
  void imageShouldTakeWhatTheOneOfRedisTakes() throws Exception {
    Path image = Files.createDirectory(directory.resolve("image"));
    Path root = Files.createDirectory(directory.resolve("root"));
    run("tar", "-xf", made(".image.tar"), "-C", image.toString());
    Pattern layer = Pattern.compile("blobs/sha256/[0-9a-f]{64}(?=\"[,\\]])");
    String manifest = Files.readString(image.resolve("manifest.json"));
    String layers = manifest.substring(manifest.indexOf("Layers"));
    for (MatchResult one : layer.matcher(layers).results().toList()) {
      run("tar", "-xzf", image.resolve(one.group()).toString(), "-C", root.toString());
    }
    String entry = "cd /data && exec docker-entrypoint.sh \"$@\"";
    List<String> command =
        apart(root, "sh", "-c", entry, "sh", "--port", Integer.toString(port), "--save", "");
    try (ServerProcess server = started(command);
        RespClient client = RespClient.connect(port)) {
      assertThat(client.text("CONFIG", "GET", "protected-mode")).contains("no");
      assertThat(client.text("CONFIG", "GET", "dir")).isEqualTo("[dir, /data]");
      assertThat(server.process().isAlive()).isTrue();
    }
    List<String> tool = apart(root, "docker-entrypoint.sh", "redis-cli", "--version");
    assertThat(run(tool.toArray(String[]::new))).startsWith("redis-cli ");
  }

  private List<String> apart(Path root, String... program) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of("src/test/resources/apart").toAbsolutePath().toString());
    command.add(root.toString());
    command.add(Files.createTempDirectory(directory, "scratch").toString());
    command.addAll(List.of(program));
    return command;
  }

  private ServerProcess started(List<String> command) throws IOException, InterruptedException {
    ServerProcess server =
        new ServerProcess("millrace", port, program(command), directory.resolve("server.log"));
    server.awaitAnswer();
    return server;
  }
}
