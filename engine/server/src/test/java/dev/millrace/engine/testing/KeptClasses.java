package dev.millrace.engine.testing;

import dev.millrace.process.ServerProcess;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Has a test's servers start on what the JVM has kept of the classes of an earlier one: a test run
 * starts hundreds, and without it half of its time is the loading of classes.
 *
 * <p>The JVM keeps only what comes from jars, and so there is one only where the module under test
 * is packaged, as it is when {@code mvn verify} tests with servers. Elsewhere they start as ever.
 * What the server's own module has kept serves those that build on it, too.
 */
final class KeptClasses {
  private static final Path CLASSES = BuildDirectory.PATH.resolve("classes");
  private static final Path TEST_CLASSES = BuildDirectory.PATH.resolve("test-classes");
  private static final String JAR = ".*\\d(-SNAPSHOT)?[.]jar";

  /** A module without these brings a server nothing. */
  private static final Path OF_SERVERS = CLASSES.resolve(Path.of("dev", "millrace", "engine"));

  /** What only tests need, by its place in Maven's repository: a server looks into each jar. */
  private static final Pattern OF_TESTS =
      Pattern.compile(
          "/(junit|archunit|assertj-core|awaitility|jcstress|byte-buddy|jedis|commons-pool2|json|gson"
              + "|lettuce-core|reactor-core|redisson|rxjava|kryo|snakeyaml|jodd-util|cache-api)/");

  private static final int SHUTDOWN_SECONDS = 60;

  private KeptClasses() {}

  /**
   * The class path of a server, with what else belongs before it.
   *
   * @param program the JVM and its flags
   * @param main the server's class
   */
  static List<String> options(List<String> program, String main) {
    String path = System.getProperty("java.class.path");
    try {
      Optional<Path> jar = jarOfThisModule();
      boolean packaged = jar.isPresent() || !Files.isDirectory(OF_SERVERS);
      // Where the classes under test are no module's of this build, they are in no jar.
      if (packaged && path.contains(CLASSES.toString())) {
        return keptFor(ofJars(path, jar), program, main);
      }
    } catch (IOException e) {
      System.err.println("servers start without kept classes: " + e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return List.of("-cp", path);
  }

  private static Optional<Path> jarOfThisModule() throws IOException {
    if (!Files.isDirectory(CLASSES)) {
      return Optional.empty();
    }
    try (Stream<Path> files = Files.list(CLASSES.resolveSibling("."));
        Stream<Path> classes = Files.walk(CLASSES)) {
      long changed = classes.mapToLong(each -> each.toFile().lastModified()).max().orElse(0);
      return files
          .filter(file -> file.toString().matches(JAR))
          .filter(file -> file.toFile().lastModified() >= changed)
          .findFirst();
    }
  }

  private static List<String> ofJars(String classPath, Optional<Path> jar) {
    List<String> entries = new ArrayList<>();
    for (String entry : classPath.split(File.pathSeparator)) {
      Path path = Path.of(entry);
      if (path.endsWith(CLASSES)) {
        jar.ifPresent(own -> entries.add(own.toAbsolutePath().normalize().toString()));
      } else if (!path.endsWith(TEST_CLASSES) && !OF_TESTS.matcher(entry).find()) {
        entries.add(entry);
      }
    }
    return entries;
  }

  private static List<String> keptFor(List<String> jars, List<String> program, String main)
      throws IOException, InterruptedException {
    String name = "kept-" + Integer.toHexString(program.hashCode());
    for (String jar : jars) {
      Path servers = Path.of(jar);
      if (servers.getFileName().toString().matches("millrace-engine-" + JAR)) {
        Kept kept = new Kept(servers.resolveSibling(name));
        if (kept.isCurrent()) {
          return kept.before(jars);
        }
      }
    }
    Kept own = new Kept(CLASSES.resolveSibling(name).toAbsolutePath());
    // Tests in other processes wait for who makes it.
    try (FileChannel channel =
            FileChannel.open(
                own.file(".lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        FileLock _ = channel.lock()) {
      if (!own.isCurrent()) {
        own.make(jars, program, main);
      }
    }
    return own.before(jars);
  }

  /** What is kept, and beside it a list of the jars that it is of. */
  private record Kept(Path stem) {
    Path file(String ending) {
      return stem.resolveSibling(stem.getFileName() + ending);
    }

    /** The JVM starts without, and says nothing, where a jar is not as it was. */
    boolean isCurrent() throws IOException {
      return Files.exists(file(".jars"))
          && Files.readAllLines(file(".jars")).equals(described(jars()));
    }

    private List<String> jars() throws IOException {
      return Files.readAllLines(file(".jars")).stream()
          .map(line -> line.substring(line.indexOf(' ') + 1))
          .toList();
    }

    private static List<String> described(List<String> jars) {
      return jars.stream().map(jar -> new File(jar).lastModified() + " " + jar).toList();
    }

    /** A class path must begin with the jars that it is of; others may follow. */
    List<String> before(List<String> jars) throws IOException {
      Set<String> all = new LinkedHashSet<>(jars());
      all.addAll(jars);
      return List.of(
          "-XX:AOTCache=" + file(".aot"),
          "-Xlog:aot=off",
          "-Xlog:cds=off",
          "-cp",
          String.join(File.pathSeparator, all));
    }

    void make(List<String> jars, List<String> program, String main)
        throws IOException, InterruptedException {
      Path directory = ServerProcess.newDirectory("kept-");
      int port = ServerProcess.freePort();
      Path fresh = file(".new");
      List<String> command = new ArrayList<>(program);
      command.add("-XX:AOTCacheOutput=" + fresh);
      // As ./millrace does: kept profiles have the compilers busy at the start.
      command.addAll(List.of("-XX:+UnlockDiagnosticVMOptions", "-XX:-AOTRecordTraining"));
      command.addAll(List.of("-cp", String.join(File.pathSeparator, jars), main));
      command.addAll(List.of("--port", Integer.toString(port), "--dir", directory.toString()));
      try (ServerProcess server =
          new ServerProcess(
              "millrace", port, new ProcessBuilder(command), directory.resolve("log"))) {
        server.awaitAnswer();
        Rehearsal.of(port);
        server.process().destroy();
        server.process().waitFor(SHUTDOWN_SECONDS, TimeUnit.SECONDS);
        Files.deleteIfExists(file(".jars"));
        Files.move(fresh, file(".aot"), StandardCopyOption.REPLACE_EXISTING);
        Files.write(file(".jars"), described(jars));
      } finally {
        ServerProcess.delete(directory);
      }
    }
  }
}
