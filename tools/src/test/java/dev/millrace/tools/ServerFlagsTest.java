package dev.millrace.tools;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the effective JVM settings that result from the server's flag files. */
class ServerFlagsTest {
  private static String settings(String... userFlags) throws Exception {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("@../config/program.flags", "@../config/server.flags"));
    command.addAll(List.of(userFlags));
    command.addAll(List.of("-XX:+PrintFlagsFinal", "-version"));
    Process java = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(java.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(java.waitFor()).as(output).isZero();
    return output;
  }

  @Test
  void shouldCapTheYoungGenerationToKeepPausesShort() throws Exception {
    assertThat(settings()).containsPattern(" MaxNewSize += 1048576 ");
  }

  @Test
  void theHeapsMaximumShouldFollowASmallMemoryLimit() throws Exception {
    assertThat(settings("-XX:MaxRAM=256m")).containsPattern(" MaxHeapSize += 134217728 ");
    assertThat(settings("-XX:MaxRAM=64g")).containsPattern(" MaxHeapSize += 536870912 ");
    assertThat(settings("-Xmx1g")).containsPattern(" MaxHeapSize += 1073741824 ");
  }

  @Test
  void theJvmShouldReturnTheMemoryThatScriptsHaveFreed() throws Exception {
    assertThat(settings("-Xlog:trimnative")).contains("Periodic native trim enabled");
  }

  @Test
  void shouldLetTheUserEnlargeTheYoungGeneration() throws Exception {
    assertThat(settings("-Xmn16m")).containsPattern(" MaxNewSize += 16777216 ");
  }

  @Test
  void theFlagsOfEveryProgramShouldTurnTheBase64IntrinsicOff() throws Exception {
    assertThat(settings("@../config/jvm.flags")).containsPattern(" UseBASE64Intrinsics += false ");
  }

  @ParameterizedTest
  @ValueSource(strings = {"program.flags", "server.flags"})
  void everyMethodInACompileCommandShouldExist(String file) throws Exception {
    List<MatchResult> named =
        Pattern.compile("CompileCommand=\\w+,(\\S+)::(\\w+)")
            .matcher(Files.readString(Path.of("../config", file)))
            .results()
            .toList();

    assertThat(named).isNotEmpty();
    for (MatchResult method : named) {
      Class<?> owner = Class.forName(method.group(1), false, getClass().getClassLoader());
      assertThat(owner).hasDeclaredMethods(method.group(2));
    }
  }

  @Test
  void everyPackageInACompileCommandShouldExist() throws Exception {
    List<String> directories =
        Pattern.compile("CompileCommand=\\w+,(\\S+)\\.\\*::")
            .matcher(Files.readString(Path.of("../config/server.flags")))
            .results()
            .map(match -> match.group(1).replace('.', '/'))
            .toList();

    assertThat(directories)
        .isNotEmpty()
        .allMatch(name -> ClassLoader.getSystemResource(name) != null);
  }
}
