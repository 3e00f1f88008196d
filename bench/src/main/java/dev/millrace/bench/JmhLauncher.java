package dev.millrace.bench;

import java.io.IOException;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * The main class of {@code benchmarks.jar}. It runs JMH in a JVM with Millrace's flags, which JMH
 * passes on to its forks.
 */
public final class JmhLauncher {
  private JmhLauncher() {}

  /** The arguments are JMH's. This JVM's own flags override the default ones. */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    Path jar = Path.of(System.getProperty("java.class.path")).toAbsolutePath();
    List<String> command = new ArrayList<>(List.of(System.getProperty("java.home") + "/bin/java"));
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
}
