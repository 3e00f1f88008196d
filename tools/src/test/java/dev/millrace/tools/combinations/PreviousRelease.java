package dev.millrace.tools.combinations;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;

/** The latest release, which is built from the repository's history once and then cached. */
public final class PreviousRelease implements Release {
  private static final String VERSION = "0.10.0";
  private static final String COMMIT = "035a8479a";

  private final Path home;

  public PreviousRelease() throws IOException {
    home = Path.of(System.getenv("HOME"), ".cache/millrace/checkout-" + COMMIT);
    if (!Files.exists(home)) {
      Path draft = Files.createTempDirectory(Files.createDirectories(home.getParent()), "checkout");
      Program export =
          Program.run(
              Path.of(".."),
              "sh",
              "-c",
              "git archive \"$0\" | tar -x -C \"$1\"",
              COMMIT,
              draft.toString());
      assertThat(export.status())
          .as("this test needs the full history (git fetch --unshallow): %s", export.output())
          .isZero();
      Files.move(draft, home);
    }
    // Running the launcher script builds the checkout if necessary.
    Process build = new ProcessBuilder(launcher(), "--version").redirectErrorStream(true).start();
    assertThat(build.getInputStream()).asString(UTF_8).contains("Millrace " + VERSION);
  }

  /** Goes by the command line, because an unreleased build reports the same version number. */
  boolean isRunBy(Server server) {
    return server.process().process().info().commandLine().orElseThrow().contains(home.toString());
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
