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
 * Starts test servers from an AOT cache. A test run starts hundreds of servers, and would otherwise
 * spend half its time loading classes.
 *
 * <p>The JVM caches only classes from jars, so the cache is used only when the module under test is
 * packaged, as in {@code mvn verify}. Dependent modules reuse the cache of the server module.
 */
final class ServerAotCache {
  private static final Path CLASSES = BuildDirectory.PATH.resolve("classes");
  private static final Path TEST_CLASSES = BuildDirectory.PATH.resolve("test-classes");
  private static final String JAR = ".*\\d(-SNAPSHOT)?[.]jar";

  /** The directory of the server's root package. A module without it contains no server classes. */
  private static final Path SERVER_CLASSES = CLASSES.resolve(Path.of("dev", "millrace", "engine"));

  /**
   * Matches the Maven repository paths of jars that only tests need. A server scans every jar on
   * its class path, so we leave these jars out.
   */
  private static final Pattern TEST_ONLY_JARS =
      Pattern.compile(
          "/(junit|archunit|assertj-core|awaitility|jcstress|byte-buddy|jedis|commons-pool2|json"
              + "|lettuce-core|reactor-core|redisson|rxjava|kryo|snakeyaml|jodd-util|cache-api)/");

  private static final int SHUTDOWN_SECONDS = 60;

  private ServerAotCache() {}

  /**
   * Returns the class path and AOT cache options for a server.
   *
   * @param program the JVM and its flags
   * @param main the server's main class
   */
  static List<String> options(List<String> program, String main) {
    String path = System.getProperty("java.class.path");
    try {
      Optional<Path> jar = jarOfThisModule();
      boolean packaged = jar.isPresent() || !Files.isDirectory(SERVER_CLASSES);
      // The AOT cache works only with jars. So use it only if the classes under test come from this
      // Maven build and have been packaged into a jar.
      if (packaged && path.contains(CLASSES.toString())) {
        return aotOptions(ofJars(path, jar), program, main);
      }
    } catch (IOException e) {
      System.err.println("servers start without an AOT cache: " + e);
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
      } else if (!path.endsWith(TEST_CLASSES) && !TEST_ONLY_JARS.matcher(entry).find()) {
        entries.add(entry);
      }
    }
    return entries;
  }

  private static List<String> aotOptions(List<String> jars, List<String> program, String main)
      throws IOException, InterruptedException {
    String name = "kept-" + Integer.toHexString(program.hashCode());
    for (String jar : jars) {
      Path serverJar = Path.of(jar);
      if (serverJar.getFileName().toString().matches("millrace-engine-" + JAR)) {
        AotCache shared = new AotCache(serverJar.resolveSibling(name));
        if (shared.isCurrent()) {
          return shared.jvmOptions(jars);
        }
      }
    }
    AotCache own = new AotCache(CLASSES.resolveSibling(name).toAbsolutePath());
    // Other test processes wait on the lock while one builds the cache.
    try (FileChannel channel =
            FileChannel.open(
                own.file(".lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        FileLock _ = channel.lock()) {
      if (!own.isCurrent()) {
        own.make(jars, program, main);
      }
    }
    return own.jvmOptions(jars);
  }

  /** An AOT cache file and the list of jars that it was built from. */
  private record AotCache(Path stem) {
    Path file(String suffix) {
      return stem.resolveSibling(stem.getFileName() + suffix);
    }

    /**
     * Whether the jars are unchanged since the cache was built. The JVM silently ignores a stale
     * cache.
     */
    boolean isCurrent() throws IOException {
      return Files.exists(file(".jars"))
          && Files.readAllLines(file(".jars")).equals(withTimestamps(jars()));
    }

    private List<String> jars() throws IOException {
      return Files.readAllLines(file(".jars")).stream()
          .map(line -> line.substring(line.indexOf(' ') + 1))
          .toList();
    }

    private static List<String> withTimestamps(List<String> jars) {
      return jars.stream().map(jar -> new File(jar).lastModified() + " " + jar).toList();
    }

    /**
     * Returns the JVM options that use this cache. The jars that the cache was built from come
     * first on the class path, as the JVM requires. The given jars follow.
     */
    List<String> jvmOptions(List<String> jars) throws IOException {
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
      // Leave method profiles and machine code out of the cache, as config/rehearse.sh does.
      command.addAll(List.of("-XX:+UnlockDiagnosticVMOptions", "-XX:-AOTRecordTraining"));
      command.addAll(List.of("-XX:-AOTAdapterCaching", "-XX:-AOTStubCaching"));
      command.addAll(List.of("-cp", String.join(File.pathSeparator, jars), main));
      command.addAll(List.of("--port", Integer.toString(port), "--dir", directory.toString()));
      try (ServerProcess server =
          new ServerProcess(
              "millrace", port, new ProcessBuilder(command), directory.resolve("log"))) {
        server.awaitReady();
        TrainingRun.of(port);
        server.process().destroy();
        server.process().waitFor(SHUTDOWN_SECONDS, TimeUnit.SECONDS);
        Files.deleteIfExists(file(".jars"));
        Files.move(fresh, file(".aot"), StandardCopyOption.REPLACE_EXISTING);
        Files.write(file(".jars"), withTimestamps(jars));
      } finally {
        ServerProcess.delete(directory);
      }
    }
  }
}
