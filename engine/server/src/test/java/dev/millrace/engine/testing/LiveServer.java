package dev.millrace.engine.testing;

import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A Millrace server in a separate process, so that a test can kill it at any time and restart it on
 * the same directory and port.
 *
 * <p>The process inherits the test's class path and JVM flags, so assertions and checked memory are
 * on, except with {@link #startLean} and {@link #startFast}. The output of all runs is appended to
 * {@code millrace.log} in its directory. The process exits with the test's JVM.
 *
 * <pre>{@code
 * try (LiveServer server = LiveServer.start("--appendfsync", "always")) {
 *   server.client().text("SET", "k", "v");
 *   server.kill();
 *   server.restart();
 *   assertThat(server.client().text("GET", "k")).isEqualTo("v");
 * }
 * }</pre>
 *
 * <p>Owned by: the test's thread.
 */
public final class LiveServer extends ProcessPeer {
  private static final String MAIN = "dev.millrace.engine.server.MillraceServer";

  private static final String JAVA =
      Path.of(System.getProperty("java.home"), "bin", "java").toString();
  private static final List<String> CLASS_PATH = ServerAotCache.options(withFlags(), MAIN);

  private final List<String> jvmFlags;
  private final List<String> arguments;
  private List<String> argumentsOfThisStart = List.of();

  private LiveServer(@Nullable Path directory, List<String> jvmFlags, List<String> arguments) {
    super("millrace", directory);
    this.jvmFlags = jvmFlags;
    this.arguments = arguments;
  }

  /** Starts a server in a new temporary directory, which {@link #close} deletes. */
  public static LiveServer start(String... arguments) {
    return launched(new LiveServer(null, testFlags(), List.of(arguments)));
  }

  /** Starts a server in this directory, which is not deleted on close. */
  public static LiveServer startIn(Path directory, String... arguments) {
    return launched(new LiveServer(directory, testFlags(), List.of(arguments)));
  }

  /**
   * Starts a server in a new directory without assertions or memory checks, for long-running tests.
   */
  public static LiveServer startLean(String... arguments) {
    return launched(new LiveServer(null, leanFlags(), List.of(arguments)));
  }

  /**
   * Starts a server as {@link #startLean} does, but with production JIT settings, for performance
   * tests.
   */
  public static LiveServer startFast(String... arguments) {
    List<String> flags =
        leanFlags().stream()
            .filter(flag -> !flag.startsWith("-XX:TieredStopAtLevel"))
            .filter(flag -> !flag.startsWith("-XX:CompileThresholdScaling"))
            .toList();
    return launched(new LiveServer(null, flags, List.of(arguments)));
  }

  /**
   * Starts a server in a new directory with a fixed, pre-touched Java heap, so that any RSS growth
   * is off-heap.
   */
  public static LiveServer startWithResidentHeap(int heapMegabytes, String... arguments) {
    List<String> flags = new ArrayList<>(testFlags());
    flags.addAll(List.of("-Xms" + heapMegabytes + "m", "-Xmx" + heapMegabytes + "m"));
    flags.add("-XX:+AlwaysPreTouch");
    return launched(new LiveServer(null, flags, List.of(arguments)));
  }

  /**
   * Starts a server in a new directory. The server resolves host names only from the given hosts
   * file.
   */
  public static LiveServer startWithHosts(Path hosts, String... arguments) {
    List<String> flags = new ArrayList<>(testFlags());
    flags.add("-Djdk.net.hosts.file=" + hosts);
    return launched(new LiveServer(null, flags, List.of(arguments)));
  }

  /**
   * Starts a server that is expected to fail at startup, and returns its output.
   *
   * @throws IllegalStateException if it starts or exits with status 0
   */
  public static String startupFailure(Path directory, String... arguments) {
    try (LiveServer server = new LiveServer(directory, testFlags(), List.of(arguments))) {
      return server.awaitStartupFailure();
    }
  }

  /** The AOF directory. */
  public Path logDirectory() {
    return directory().resolve("appendonlydir");
  }

  /** Sends SHUTDOWN and waits for the server to exit. */
  public void shutdown() {
    try (RespClient last = RespClient.connect(port())) {
      last.send("SHUTDOWN");
      awaitExit();
    }
  }

  /**
   * Restarts the server with the same directory, port and arguments.
   *
   * @param more additional arguments for this start only
   */
  public void restart(String... more) {
    if (isAlive()) {
      throw new IllegalStateException("it still runs");
    }
    argumentsOfThisStart = List.of(more);
    launch();
  }

  private static LiveServer launched(LiveServer server) {
    try {
      server.launch();
      return server;
    } catch (RuntimeException e) {
      server.close();
      throw e;
    }
  }

  private void launch() {
    List<String> command = new ArrayList<>(Signals.defaultSigintPrefix());
    command.addAll(program(jvmFlags));
    command.addAll(List.of("--port", Integer.toString(port()), "--bind", "127.0.0.1"));
    command.addAll(List.of("--dir", directory().toString(), "--enable-debug-command", "yes"));
    command.addAll(InProcessServer.AS_DEBIAN_REDIS);
    command.addAll(arguments);
    command.addAll(argumentsOfThisStart);
    launch(command);
  }

  /**
   * The command line that runs a server or Sentinel with the test's JVM flags. The caller appends
   * the arguments.
   */
  public static List<String> program() {
    return program(testFlags());
  }

  /** The command line for a main class of the tests, which a server's class path lacks. */
  public static List<String> program(Class<?> main) {
    List<String> command = withFlags();
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), main.getName()));
    return command;
  }

  /** The class path and AOT cache options of a server. */
  public static List<String> classPath() {
    return CLASS_PATH;
  }

  private static List<String> program(List<String> flags) {
    List<String> command = new ArrayList<>();
    command.add(JAVA);
    command.addAll(flags);
    command.addAll(CLASS_PATH);
    command.add(MAIN);
    return command;
  }

  private static List<String> withFlags() {
    List<String> program = new ArrayList<>(List.of(JAVA));
    program.addAll(testFlags());
    return program;
  }

  /** The flags of the test's JVM, without Java and native agents. */
  private static List<String> testFlags() {
    List<String> flags = new ArrayList<>(ManagementFactory.getRuntimeMXBean().getInputArguments());
    flags.removeIf(flag -> flag.startsWith("-javaagent") || flag.startsWith("-agentlib"));
    // Delay JIT compilation, because most test servers exit before it pays off.
    flags.add("-XX:CompileThresholdScaling=5");
    return flags;
  }

  private static List<String> leanFlags() {
    return testFlags().stream().filter(flag -> !isCheck(flag)).toList();
  }

  private static boolean isCheck(String flag) {
    return flag.equals("-ea")
        || flag.startsWith("-Dmillrace.memory.checked")
        || flag.startsWith("-Dio.netty.leakDetection");
  }

  private String awaitStartupFailure() {
    try {
      launch();
    } catch (IllegalStateException e) {
      Process refusing = running().process();
      if (refusing.isAlive() || refusing.exitValue() == 0) {
        throw e;
      }
      return log();
    }
    throw new IllegalStateException("it was to refuse, but started:\n" + log());
  }
}
