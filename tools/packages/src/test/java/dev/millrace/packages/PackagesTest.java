package dev.millrace.packages;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.sun.net.httpserver.HttpServer;
import dev.millrace.engine.config.Release;
import dev.millrace.engine.testing.BuildDirectory;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import dev.millrace.tools.Millrace;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the tar archive, the .deb and the container image by installing them into temporary
 * directories and running them.
 */
@Timeout(400)
@Tag("server")
@Tag("long")
class PackagesTest {
  private static final Pattern FORMER_NAMES = Pattern.compile("slave|ziplist|lua-time-limit");
  private static final Path PACKAGE_DIRECTORY = BuildDirectory.PATH.toAbsolutePath();

  private static final String SMALL_DEMO =
      "millrace demo --dataset-mb 3 --missed-mb 6 --segment-mb 1 --calm-seconds 1 --dir .";
  private static final String EQUAL_DIGESTS = "DIGEST, replica +[0-9a-f]{40} +equal";

  /**
   * A shell function that waits until the server on the given port replies to PING. The server must
   * be the shell's most recent background job.
   */
  private static final String AWAIT =
      "await() { until redis-cli -p $1 ping 2>&1 | grep -q PONG; do kill -0 $!; sleep 0.2; done; }\n";

  @TempDir private Path directory;
  private final int port = ServerProcess.freePort();

  static String packageFile(String suffix) throws IOException {
    try (Stream<Path> files = Files.list(PACKAGE_DIRECTORY)) {
      return files
          .map(Path::toString)
          .filter(file -> file.endsWith(suffix))
          .findFirst()
          .orElseThrow(() -> new IOException("no package that ends in " + suffix));
    }
  }

  /** Runs a program in the test directory with a clean environment, and returns its output. */
  private String run(String... command) throws IOException, InterruptedException {
    Path output = directory.resolve("output");
    Process process =
        program(List.of(command)).redirectErrorStream(true).redirectOutput(output.toFile()).start();
    boolean ended = process.waitFor(300, TimeUnit.SECONDS);
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    String printed = Files.readString(output);
    assertThat(ended).as(printed).isTrue();
    assertThat(process.exitValue()).as(printed).isZero();
    return printed;
  }

  private ProcessBuilder program(List<String> command) {
    ProcessBuilder builder = new ProcessBuilder(command).directory(directory.toFile());
    builder.environment().clear();
    builder.environment().putAll(Map.of("PATH", "/usr/sbin:/usr/bin:/sbin:/bin"));
    return builder;
  }

  /** Starts the server twice, and checks that data survives the restart. */
  private void startTwice(List<String> command) throws IOException, InterruptedException {
    for (int start = 1; start <= 2; start++) {
      try (ServerProcess server = started(command);
          RespClient client = RespClient.connect(port)) {
        assertThat(client.text("INCR", "starts")).isEqualTo(Integer.toString(start));
        assertThat(client.text("EVAL", "return redis.call('get', 'starts')", 0))
            .isEqualTo(Integer.toString(start));
        client.send("SHUTDOWN");
        assertThat(server.awaitExit()).isTrue();
      }
    }
  }

  @Test
  void archiveShouldRunWithoutAnInstalledJava() throws Exception {
    run("tar", "-xzf", packageFile(".tar.gz"), "--strip-components=1");
    Path data = Files.createDirectory(directory.resolve("data"));
    String program = directory.resolve("bin/millrace").toString();
    startTwice(
        List.of(program, "server", "--port", Integer.toString(port), "--dir", data.toString()));
    assertThat(run(program, "aof", "verify", data.toString())).contains("Intact");

    // Check that the packaged AOT cache matches the packaged jars. With AOTMode=on, the JVM refuses
    // to start if it does not.
    String java = directory.resolve("lib/runtime/bin/java").toString();
    List<String> aotCommand = new ArrayList<>(List.of(java));
    for (String flags : List.of("jvm", "program", "server")) {
      aotCommand.add("@" + directory.resolve("lib/" + flags + ".flags"));
    }
    aotCommand.addAll(
        List.of(
            "-XX:AOTMode=on",
            "-XX:AOTCache=" + directory.resolve("lib/server.aot"),
            "-cp",
            directory.resolve("lib") + "/*",
            "dev.millrace.engine.server.MillraceServer",
            "--version"));
    assertThat(run(aotCommand.toArray(String[]::new))).startsWith("Millrace ");

    assertThat(
            run(
                "env",
                "MILLRACE_JAVA_OPTS=-XX:AOTMode=on -Xlog:class+load",
                program,
                "voter",
                "--version"))
        .containsPattern("org.apache.ratis.server.RaftServer source: shared objects file");

    // Machine code in the cache would crash on a processor that lacks the build machine's AVX.
    if (System.getProperty("os.arch").equals("amd64")) {
      aotCommand.addAll(0, List.of("qemu-x86_64", "-cpu", "Westmere"));
      assertThat(run(aotCommand.toArray(String[]::new))).contains("Millrace ");
    }
  }

  /**
   * Checks that the bundled Java runtime has every module that the AWS SDK needs to reach an S3
   * endpoint.
   */
  @Test
  void theBackupToolInTheTarArchiveShouldReachS3() throws Exception {
    run("tar", "-xzf", packageFile(".tar.gz"), "--strip-components=1");
    HttpServer store =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    store.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.sendResponseHeaders(403, 0);
            exchange
                .getResponseBody()
                .write(
                    "<Error><Code>InvalidAccessKeyId</Code></Error>"
                        .getBytes(StandardCharsets.UTF_8));
          }
        });
    store.start();
    try {
      String script =
          """
          export AWS_ACCESS_KEY_ID=made-up-id AWS_SECRET_ACCESS_KEY=made-up-secret HOME=$PWD
          ! bin/millrace backup 127.0.0.1:%d s3://backups --endpoint http://127.0.0.1:%d --metrics-listen 127.0.0.1:%d
          """
              .formatted(port, store.getAddress().getPort(), ServerProcess.freePort());
      assertThat(run("sh", "-c", script)).hasLineCount(1).contains("does not know the access key");
    } finally {
      store.stop(0);
    }
  }

  @Test
  void sampleConfigShouldDocumentEveryDirectiveAndBeValid() throws Exception {
    run("tar", "-xzf", packageFile(".tar.gz"), "--strip-components=1");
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
      List<?> reply = (List<?>) Objects.requireNonNull(client.call("CONFIG", "GET", "*"));
      List<String> all =
          IntStream.range(0, reply.size() / 2)
              .mapToObj(i -> RespClient.render(reply.get(2 * i)))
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
    List<String> command =
        sandboxed(Path.of("/"), "sh", "-ec", install, "sh", packageFile(".deb"), port);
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
  void debShouldRunTheDemoForAnOrdinaryUser() throws Exception {
    String script =
        """
        install_deb; chown nobody .
        setpriv --reuid nobody --regid nogroup --clear-groups %s
        """
            .formatted(SMALL_DEMO);
    assertThat(onDebian(script)).containsPattern(EQUAL_DIGESTS);
  }

  @Test
  void debVersionShouldMatchTheServerVersion() throws Exception {
    String script =
        "install_deb; echo $(dpkg-query -Wf '${Version}' millrace), $(millrace --version).";
    assertThat(onDebian(script)).contains(Release.MILLRACE + ", " + Release.PRODUCT + ".");
  }

  @Test
  void everyPackageShouldIncludeLicenceNoticesAndAnSbom() throws Exception {
    run("tar", "-xzf", packageFile(".tar.gz"), "--strip-components=1");
    run("dpkg-deb", "-x", packageFile(".deb"), "deb");
    Path image = imageRoot().resolve("usr/share/doc/millrace");
    for (Path documents :
        List.of(directory, directory.resolve("deb/usr/share/doc/millrace"), image)) {
      assertThat(documents.resolve("THIRD-PARTY-NOTICES.txt"))
          .content()
          .contains(
              "Eclipse Public License",
              "QOS.ch",
              "PUC-Rio",
              "BoringSSL",
              "Google Inc.",
              "runtime/legal");
      assertThat(documents.resolve("sbom.cdx.json"))
          .content()
          .contains(
              "pkg:maven/ch.qos.logback/logback-core@",
              "pkg:maven/io.grpc/grpc-core@",
              "pkg:generic/openjdk@25")
          .doesNotContain("junit", "error_prone");
    }
    assertThat(directory.resolve("lib/runtime/legal/java.base/LICENSE")).exists();
    assertThat(image.resolve("sbom.cdx.json"))
        .content()
        .contains("/libc6@", "/busybox-static@", "/redis-tools@");
  }

  @Test
  void debShouldPassLintian() throws Exception {
    assertThat(run("lintian", "--allow-root", "--fail-on", "error", packageFile(".deb")))
        .doesNotContain("E: ");
  }

  @Test
  void manPageShouldDescribeEveryCommand() throws Exception {
    PrintWriter nowhere = new PrintWriter(Writer.nullWriter());
    String page = Files.readString(Path.of("millrace.1")).replace("\\-", "-");
    assertThat(Millrace.commandLine(nowhere, nowhere, false).getSubcommands().keySet())
        .allSatisfy(command -> assertThat(page).contains(".TP\n.B " + command + "\n"));
  }

  @Test
  void debShouldPreserveLocalFilesAndServiceState() throws Exception {
    String script =
        """
        install_deb; enabled millrace; ! enabled millrace-sentinel || exit 1
        install -m 600 /dev/null /etc/millrace/ca.key; touch /var/lib/millrace/data
        install_deb; test "$(stat -c %U /etc/millrace/ca.key)" = root
        dpkg -r millrace; install_deb; enabled millrace
        rm /etc/systemd/system/multi-user.target.wants/millrace.service
        install_deb; ! enabled millrace || exit 1
        dpkg -P millrace; ! dpkg-statoverride --list '/etc/millrace*' || exit 1
        echo left: $(ls /etc/millrace) $(ls /var/lib/millrace).
        """;
    assertThat(onDebian(script)).contains("left: ca.key data.");
  }

  @ParameterizedTest
  @CsvSource({"enable, enabled", "disable, disabled"})
  void debUpgradeShouldPreserveTheExistingSetup(String choice, String state) throws Exception {
    String script =
        """
        install_deb; systemctl %s millrace
        echo 'maxmemory 1gb' >>/etc/millrace/millrace.conf; touch /var/lib/millrace/data
        install_deb
        echo kept: $(tail -n 1 /etc/millrace/millrace.conf) $(ls /var/lib/millrace) $(systemctl is-enabled millrace)
        """
            .formatted(choice);
    assertThat(onDebian(script)).contains("kept: maxmemory 1gb data " + state);
  }

  @Test
  void everyServiceShouldStartFromItsEditedConfiguration() throws Exception {
    String script =
        """
        install_deb; cd /etc/millrace; units=/usr/lib/systemd/system
        test -z "$(systemd-analyze verify --man=no $units/millrace*.service 2>&1 | grep millrace)"
        start() { # UNIT NAME
          install -d -o millrace /var/lib/$2
          (cd /var/lib/$2 && exec setpriv --reuid millrace --regid millrace --clear-groups \\
            $(sed -n 's/%%i/two/; s/^ExecStart=//p' $units/$1.service)) &
        }
        install -d -o millrace /srv/volume
        sed -i 's,^#dir .*,dir /srv/volume,; s/^#bind .*/bind 127.0.0.1 127.0.0.2/; s/^#port .*/port %1$d/' millrace.conf
        echo 'port %2$d' >millrace@two.conf
        sed -i 's/^port .*/port %3$d/' millrace-sentinel.conf
        sed -i 's/^port .*/port %4$d/; s/^#consensus-voters .*/consensus-voters 127.0.0.1:%4$d/' millrace-voter.conf
        sed -i 's/:6379/:%1$d/' millrace-backup.conf
        start millrace millrace; await %1$d
        start millrace@ millrace@two; await %2$d
        start millrace-sentinel millrace-sentinel; await %3$d
        start millrace-voter millrace-voter; await %4$d
        start millrace-backup millrace-backup
        until find /var/lib/millrace-backup -name '*.manifest' | grep -q .; do sleep 0.2; done
        echo $(redis-cli -h 127.0.0.2 -p %1$d config get dir), $(redis-cli -p %2$d config get dir), $(redis-cli -p %3$d role)
        """
            .formatted(
                port, ServerProcess.freePort(), ServerProcess.freePort(), ServerProcess.freePort());
    assertThat(onDebian(script)).contains("dir /srv/volume, dir /var/lib/millrace@two, sentinel");
  }

  @Test
  void imageShouldBeTaggedForDockerAndContainerd() throws Exception {
    assertThat(run("tar", "-xOf", packageFile(".image.tar"), "./manifest.json"))
        .contains("\"RepoTags\":[\"millrace:");
    assertThat(run("tar", "-xOf", packageFile(".image.tar"), "./index.json"))
        .contains("\"io.containerd.image.name\":\"docker.io/library/millrace:");
  }

  @Test
  void imageShouldAcceptTheCommandLinesOfTheOfficialRedisImage() throws Exception {
    String script =
        """
        docker-entrypoint.sh redis-server --version; docker-entrypoint.sh --help; docker-entrypoint.sh bash -c 'id redis'
        docker-entrypoint.sh --port %1$d & await %1$d
        echo default: $(redis-cli -p %1$d config get protected-mode) $(redis-cli -p %1$d config get dir)
        redis-cli -p %1$d shutdown; wait
        echo 'protected-mode yes' >/etc/safe.conf; echo 'include /etc/safe.conf' >/etc/redis.conf
        docker-entrypoint.sh /etc/redis.conf --port %1$d & await %1$d
        echo included: $(redis-cli -p %1$d config get protected-mode)
        echo 'port %2$d' >sentinel.conf; docker-entrypoint.sh redis-sentinel sentinel.conf & await %2$d
        docker-entrypoint.sh --port %3$d --consensus-voters 127.0.0.1:%3$d --voter & await %3$d
        """
            .formatted(port, ServerProcess.freePort(), ServerProcess.freePort());
    assertThat(inImage("", script))
        .contains(
            "Millrace ",
            "Usage:",
            "uid=999",
            "default: protected-mode no dir /data",
            "included: protected-mode yes");
  }

  @Test
  void imageShouldChownOnlyItsOwnFilesInAVolume() throws Exception {
    String script =
        """
        chown 0:0 .; chmod 755 .
        millrace server --port %1$d & await %1$d; redis-cli -p %1$d set key kept; redis-cli -p %1$d shutdown; wait
        mkdir photos; touch notes.txt photos/one.jpg redis.conf old.rdb; ln -s /etc/passwd link.rdb
        for file in redis.conf old.rdb; do mount -o bind $file $file; mount -o remount,bind,ro $file; done
        docker-entrypoint.sh redis.conf --port %1$d & await %1$d
        echo $(redis-cli -p %1$d get key) $(stat -c %%u /proc/$! appendonlydir notes.txt photos photos/one.jpg /etc/passwd)
        """
            .formatted(port);
    assertThat(inImage("", script)).contains("kept 999 999 0 0 0 0");
  }

  @Test
  void imageShouldWorkWhenLinuxCapabilitiesAreDropped() throws Exception {
    String script =
        """
        docker-entrypoint.sh --port %1$d & await %1$d
        echo $(redis-cli -p %1$d set key value) $(redis-cli -p %1$d save) $(stat -c %%u /proc/$!)
        """
            .formatted(port);
    assertThat(inImage("-all,+sys_chroot", script)).contains("OK OK 0");
  }

  /** Runs a shell script in a disposable copy of this machine's root file system. */
  private String onDebian(String script) throws IOException, InterruptedException {
    String functions =
        """
        cd "$(mktemp -d)"; deb=$1
        install_deb() { dpkg -i --force-confold "$deb"; }
        enabled() { test -L /etc/systemd/system/multi-user.target.wants/$1.service; }
        """;
    return run(
        sandboxed(Path.of("/"), "sh", "-ec", AWAIT + functions + script, "sh", packageFile(".deb"))
            .toArray(String[]::new));
  }

  private String inImage(String capabilities, String script)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of("env", "CAPABILITIES=" + capabilities));
    command.addAll(sandboxed(imageRoot(), "sh", "-ec", AWAIT + "cd /data\n" + script));
    return run(command.toArray(String[]::new));
  }

  /** Unpacks the image's layers. */
  private Path imageRoot() throws IOException, InterruptedException {
    Path image = Files.createDirectory(directory.resolve("image"));
    Path root = Files.createDirectory(directory.resolve("root"));
    run("tar", "-xf", packageFile(".image.tar"), "-C", image.toString());
    JsonObject manifest = Json.objects(Json.read(image.resolve("manifest.json"))).getFirst();
    for (JsonElement layer : manifest.getAsJsonArray("Layers")) {
      run("tar", "-xpzf", image.resolve(layer.getAsString()).toString(), "-C", root.toString());
    }
    return root;
  }

  private List<String> sandboxed(Path root, String... program) throws IOException {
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
    server.awaitReady();
    return server;
  }
}
