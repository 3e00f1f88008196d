package dev.millrace.bench;

import java.io.IOException;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * The main class of {@code benchmarks.jar}. It runs JMH in a JVM with Millrace's flags, which JMH
 * passes on to its forks. It is compiled for Java 17, so it also starts on the JDK that runs Maven.
 */
public final class JmhLauncher {
  private static final int JAVA_VERSION = 25;

  private JmhLauncher() {}

  /** The arguments are JMH's. This JVM's own flags override the default ones. */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    Path jar = Path.of(System.getProperty("java.class.path")).toAbsolutePath();
    List<String> command = new ArrayList<>(List.of(jdk(jar).resolve("bin/java").toString()));
    try (InputStream flags =
        Objects.requireNonNull(JmhLauncher.class.getResourceAsStream("jvm.flags"))) {
      String text = new String(flags.readAllBytes(), StandardCharsets.UTF_8);
      text.lines().filter(line -> line.startsWith("-")).forEach(command::add);
    }
    command.add("-Dlogback.configurationFile=dev/millrace/bench/logback.xml");
    command.addAll(List.of("-XX:+UseSerialGC", "-Xmx512m"));
    command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
    command.addAll(List.of("-cp", jar.toString(), "org.openjdk.jmh.Main"));
    command.addAll(List.of(arguments));
    Process jmh = new ProcessBuilder(command).inheritIO().start();
    Runtime.getRuntime().addShutdownHook(new Thread(jmh::destroy));
    System.exit(jmh.waitFor());
  }

  /** This JDK, or if that is too old, the one that the build has linked (config/link-jdk). */
  private static Path jdk(Path jar) throws IOException {
    if (Runtime.version().feature() >= JAVA_VERSION) {
      return Path.of(System.getProperty("java.home"));
    }
    for (Path directory = jar.getParent(); directory != null; directory = directory.getParent()) {
      if (Files.exists(directory.resolve("config/link-jdk"))) {
        return directory.resolve("target/jdk");
      }
    }
    throw new IOException("outside a checkout, run " + jar + " with Java " + JAVA_VERSION);
  }
}
