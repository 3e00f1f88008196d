package dev.millrace.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lettuce.core.RedisClient;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;

/** A server in the program's own process. */
@Timeout(60)
@Tag("server")
@ExtendWith(MillraceExtension.class)
class MillraceTest {
  private static final int USAGE = 1;

  /** What a program does: started by a test in a JVM of its own. */
  static final class Program {
    private Program() {}

    public static void main(String[] arguments) {
      try (Millrace server = Millrace.start();
          Jedis client = new Jedis(server.host(), server.port())) {
        System.out.println("it answers " + client.ping());
      }
    }
  }

  @Test
  void shouldServeJedisAndLettuce(Millrace server) {
    try (Jedis jedis = new Jedis(server.uri());
        RedisClient lettuce = RedisClient.create(server.uri().toString())) {
      jedis.set("who", "Ada");
      assertThat(lettuce.connect().sync().get("who")).isEqualTo("Ada");
    }
  }

  @Test
  void shouldFindItsDataAgain(@TempDir Path directory) {
    try (Millrace server = Millrace.in(directory).with("databases", "3").start();
        Jedis client = new Jedis(server.uri())) {
      client.select(2);
      client.set("who", "Grace");
    }
    try (Millrace server = Millrace.in(directory).start();
        Jedis client = new Jedis(server.uri())) {
      client.select(2);
      assertThat(client.get("who")).isEqualTo("Grace");
    }
  }

  @Test
  void shouldSaveWhenItIsClosedWhatIsInNoLog(@TempDir Path directory) {
    Millrace.Setup saving =
        Millrace.in(directory).with("appendonly", "no").with("save", "3600", "1000");
    try (Millrace server = saving.start();
        Jedis client = new Jedis(server.uri())) {
      client.set("who", "Hedy");
    }
    try (Millrace server = saving.start();
        Jedis client = new Jedis(server.uri())) {
      assertThat(client.get("who")).isEqualTo("Hedy");
    }
  }

  @Test
  void shouldLeaveNoFilesUnlessToldWhere() {
    Path directory;
    try (Millrace server = Millrace.with("appendonly", "yes").start()) {
      directory = server.directory();
      assertThat(directory).isNotEmptyDirectory();
    }
    assertThat(directory).doesNotExist();
  }

  @Test
  void shouldNameADirectiveThatIsNone() {
    assertThatThrownBy(() -> Millrace.with("maxmemry", "1mb").start())
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("maxmemry");
  }

  @Test
  void shouldNameTheFlagsThatAPlainJvmLacksAndRunWithThem() throws Exception {
    String complaint = run(List.of(), USAGE);
    assertThat(complaint).contains("Millrace needs these JVM flags");
    List<String> flags =
        List.of(
            complaint
                .substring(complaint.indexOf("--"))
                .lines()
                .findFirst()
                .orElseThrow()
                .split(" ", -1));

    assertThat(run(flags, 0)).contains("it answers PONG").doesNotContain("WARNING");
  }

  private static String run(List<String> flags, int status) throws Exception {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(flags);
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), Program.class.getName()));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(said).isEqualTo(status);
    return said;
  }
}
