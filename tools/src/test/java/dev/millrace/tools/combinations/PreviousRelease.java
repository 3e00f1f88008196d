package dev.millrace.tools.combinations;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/** An earlier release, which is built from the repository's history once and then cached. */
final class PreviousRelease implements Release {
  private static final Map<String, String> COMMITS =
      Map.of(
          "0.5.0",
          "ff455bd6",
          "0.6.0",
          "75dfc12bb",
          "0.7.0",
          "72e599f4d",
          "0.8.0",
          "324529d91",
          "0.9.0",
          "a30042341");

  private final Path home;

  PreviousRelease(String version) throws IOException {
    String commit = Objects.requireNonNull(COMMITS.get(version));
    home = Path.of(System.getenv("HOME"), ".cache/millrace/checkout-" + commit);
    if (!Files.exists(home)) {
      Path draft = Files.createTempDirectory(Files.createDirectories(home.getParent()), "checkout");
      Program export =
          Program.run(
              Path.of(".."),
              "sh",
              "-c",
              "git archive \"$0\" | tar -x -C \"$1\"",
              commit,
              draft.toString());
      assertThat(export.status())
          .as("this test needs the full history (git fetch --unshallow): %s", export.output())
          .isZero();
      Files.move(draft, home);
    }
    // Running the launcher script builds the checkout if necessary.
    Process build = new ProcessBuilder(launcher(), "--version").redirectErrorStream(true).start();
    assertThat(build.getInputStream()).asString(UTF_8).contains("Millrace " + version);
  }

  /** Goes by the command line, because an unreleased build reports the same version number. */
  boolean isRunBy(Server server) {
    return server.process().process().info().commandLine().orElseThrow().contains(home.toString());
  }

  /** The command that runs a tool of this release. */
  ProcessBuilder tool(String... arguments) {
    ProcessBuilder program = new ProcessBuilder(launcher());
    program.command().addAll(List.of(arguments));
    return program;
  }

  private String launcher() {
    return home.resolve("millrace").toString();
  }

  @Override
  public ProcessBuilder server(Server.Role role, Path configuration) {
    String command = role == Server.Role.NODE ? "server" : role.name().toLowerCase(Locale.ROOT);
    ProcessBuilder program = new ProcessBuilder(launcher(), command, configuration.toString());
    program.environment().put("MILLRACE_JAVA_OPTS", "-XX:TieredStopAtLevel=1");
    return program;
  }
}
