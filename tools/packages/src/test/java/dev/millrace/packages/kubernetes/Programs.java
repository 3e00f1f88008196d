package dev.millrace.packages.kubernetes;

import dev.millrace.engine.testing.BuildDirectory;
import dev.millrace.engine.testing.Program;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Finds and runs the programs that a cluster needs. */
final class Programs {
  /**
   * The directory for programs installed by {@code config/test-programs} and for earlier releases.
   */
  static final Path CACHE = Path.of(System.getenv("HOME"), ".cache/millrace");

  static final String HELM = installed("HELM", "helm-4.2.0", "helm");
  static final String KUBECTL = installed("KUBECTL", "kubectl-1.34.3", "kubectl");
  static final String API_SERVER = installed("KUBERNETES", "kubernetes-1.34.3", "kube-apiserver");
  static final String CONTROLLER_MANAGER =
      installed("KUBERNETES", "kubernetes-1.34.3", "kube-controller-manager");

  private Programs() {}

  private static String installed(String variable, String directory, String program) {
    return System.getenv().getOrDefault(variable, CACHE + "/" + directory + "/bin") + "/" + program;
  }

  /** Returns the path of a file in the Kubernetes test resources. */
  static String resource(String name) {
    return Path.of("src/test/resources/kubernetes", name).toAbsolutePath().toString();
  }

  /** Returns the built package with the given file suffix. */
  static Path packaged(String suffix) throws IOException {
    try (Stream<Path> files = Files.list(BuildDirectory.PATH.toAbsolutePath())) {
      return files
          .filter(file -> file.toString().endsWith(suffix))
          .findFirst()
          .orElseThrow(() -> new IOException("No package ends in " + suffix + ": run with -Plong"));
    }
  }

  /** Runs a command and returns its output. Throws if it fails. */
  static String run(Object... command) {
    String[] arguments = Stream.of(command).map(Object::toString).toArray(String[]::new);
    return Program.run(Path.of("."), arguments).outputOfSuccess();
  }

  /** Starts a command, and appends its output to a file. */
  static Process start(Path log, List<String> command) throws IOException {
    return new ProcessBuilder(command)
        .redirectInput(new File("/dev/null"))
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
        .start();
  }
}
