package dev.millrace.tools;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What the JVM makes of the flags that a server is started with. */
class ServerFlagsTest {
  private static String settings(String... ofTheUser) throws Exception {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("@../config/program.flags", "@../config/server.flags"));
    command.addAll(List.of(ofTheUser));
    command.addAll(List.of("-XX:+PrintFlagsFinal", "-version"));
    Process java = new ProcessBuilder(command).redirectErrorStream(true).start();
    String said = new String(java.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(java.waitFor()).as(said).isZero();
    return said;
  }

  @Test
  void shouldNotLetTheYoungGenerationGrowAndItsPausesWithIt() throws Exception {
    assertThat(settings()).containsPattern(" MaxNewSize += 1048576 ");
  }

  @Test
  void shouldLetTheUserAskForALargerOne() throws Exception {
    assertThat(settings("-Xmn16m")).containsPattern(" MaxNewSize += 16777216 ");
  }
}
