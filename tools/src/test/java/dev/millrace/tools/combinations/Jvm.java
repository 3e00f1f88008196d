package dev.millrace.tools.combinations;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.server.MillraceServer;
import dev.millrace.engine.testing.BuildDirectory;
import dev.millrace.process.ServerProcess;
import dev.millrace.tools.Waits;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.spi.ToolProvider;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Starts programs from the current build. To save CPU time, each JVM uses only the C1 compiler and
 * loads its classes from an AOT cache. The caches are reused until the classes change.
 */
final class Jvm implements Release {
  /** Host names that the started programs resolve to 127.0.0.1. */
  static final List<String> HOST_NAMES =
      IntStream.range(0, 12).mapToObj(i -> "host" + i + ".millrace.test").toList();

  private final Path directory = BuildDirectory.PATH.resolve("combinations").toAbsolutePath();
  private final List<String> classPath = new ArrayList<>();

  Jvm() throws Exception {
    // Pack class directories into jars, because the AOT cache holds only classes from jars.
    Map<String, String> jarsToMake = new TreeMap<>();
    StringBuilder version = new StringBuilder(Runtime.version().toString());
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      if (entry.endsWith("/classes")) {
        classPath.add(directory.resolve(classPath.size() + ".jar").toString());
        jarsToMake.put(classPath.getLast(), entry);
      } else if (entry.endsWith(".jar")) {
        classPath.add(entry);
      } else {
        continue;
      }
      version.append('\n').append(lastChange(Path.of(entry))).append(' ').append(entry);
    }
    Path stamp = directory.resolve("version");
    if (!Files.exists(stamp) || !Files.readString(stamp).contentEquals(version)) {
      prepare(jarsToMake);
      Files.writeString(stamp, version);
    }
  }

  private static long lastChange(Path entry) throws IOException {
    try (Stream<Path> files = Files.walk(entry)) {
      return files
          .filter(Files::isRegularFile)
          .mapToLong(file -> file.toFile().lastModified())
          .max()
          .orElse(0);
    }
  }

  private void prepare(Map<String, String> jarsToMake) throws Exception {
    ServerProcess.delete(Files.createDirectories(directory));
    Files.createDirectory(directory);
    ToolProvider tool = ToolProvider.findFirst("jar").orElseThrow();
    jarsToMake.forEach((jar, classes) ->
        assertThat(tool.run(System.out, System.err, "c0f", jar, "-C", classes, ".")).isZero());
    List<String> names = new ArrayList<>(HOST_NAMES);
    names.addAll(List.of("localhost", InetAddress.getLocalHost().getHostName()));
    Files.write(
        directory.resolve("hosts"), names.stream().map(name -> "127.0.0.1 " + name).toList());
    train();
  }

  /**
   * Performs the training run that creates the AOT caches. Starts one voter and one node, with all
   * features enabled. These two processes load most of the classes that any of our programs needs.
   */
  private void train() throws Exception {
    Plan plan = new Plan(0, Kind.CLUSTER_WITH_VOTERS, EnumSet.allOf(Feature.class), List.of());
    try (Site site = new Site(plan, this, directory)) {
      Server voter = site.newServer(Server.Role.VOTER);
      Server node = site.newServer(Server.Role.NODE);
      String voters = "consensus-voters " + voter.address();
      voter.configure(List.of(voters));
      node.configure(List.of(voters, "cluster-enabled yes", "change-stream-key changes"));
      voter.start();
      node.start();
      Waits.until("the node leads", () -> assertThat(node.info("role")).isEqualTo("master"));
      for (Server server : List.of(node, voter)) {
        server.assertHttpOk("/healthz");
        server.process().process().destroy();
        server.process().process().waitFor();
      }
    }
  }

  /**
   * Builds a command line that uses the role's AOT cache. If the cache is missing, the process
   * creates it on exit.
   */
  ProcessBuilder program(Server.Role role, Class<?> main, List<String> arguments) {
    Path cache = directory.resolve(role == Server.Role.VOTER ? "voter.aot" : "node.aot");
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "@" + Path.of("../config/jvm.flags").toAbsolutePath(),
                "@" + Path.of("../config/program.flags").toAbsolutePath(),
                "-XX:TieredStopAtLevel=1",
                "-XX:MetaspaceSize=128m",
                "-Xmx256m",
                (Files.exists(cache) ? "-XX:AOTCache=" : "-XX:AOTCacheOutput=") + cache,
                "-XX:+UnlockDiagnosticVMOptions",
                "-XX:-AOTRecordTraining",
                "-Xlog:aot=off",
                "-Djdk.net.hosts.file=" + directory.resolve("hosts"),
                "-cp",
                String.join(File.pathSeparator, classPath),
                main.getName()));
    command.addAll(arguments);
    return new ProcessBuilder(command);
  }

  @Override
  public ProcessBuilder server(Server.Role role, Path configuration) {
    List<String> arguments = new ArrayList<>(List.of(configuration.toString()));
    if (role != Server.Role.NODE) {
      arguments.add("--" + role.name().toLowerCase(Locale.ROOT));
    }
    return program(role, MillraceServer.class, arguments);
  }
}
