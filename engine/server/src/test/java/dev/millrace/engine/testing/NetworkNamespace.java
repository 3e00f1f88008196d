package dev.millrace.engine.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.millrace.process.ServerProcess;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.junit.platform.commons.support.ReflectionSupport;

/**
 * A JUnit extension that keeps tests from reaching other hosts. It runs the methods of a test class
 * in a second JVM, inside a network namespace that has only loopback. The second JVM and all its
 * child processes exit after the class's last test. That JVM runs as root in its own mount
 * namespace, inherits no {@code AWS_*} or proxy variables, and uses a scratch directory as {@code
 * HOME}.
 *
 * <p>Test methods cannot have parameters. Constructors run in both JVMs, so start resources in
 * {@code @BeforeEach}.
 */
public final class NetworkNamespace implements InvocationInterceptor {
  private static final String MARKER = "MILLRACE_TEST_NAMESPACE";

  @Override
  public void interceptBeforeEachMethod(
      Invocation<Void> invocation,
      ReflectiveInvocationContext<Method> call,
      ExtensionContext context)
      throws Exception {
    interceptTestMethod(invocation, call, context);
  }

  @Override
  public void interceptAfterEachMethod(
      Invocation<Void> invocation,
      ReflectiveInvocationContext<Method> call,
      ExtensionContext context)
      throws Exception {
    interceptTestMethod(invocation, call, context);
  }

  @Override
  public void interceptTestMethod(
      Invocation<Void> invocation,
      ReflectiveInvocationContext<Method> call,
      ExtensionContext context)
      throws Exception {
    invocation.skip();
    context
        .getParent()
        .orElseThrow()
        .getStore(ExtensionContext.Namespace.GLOBAL)
        .getOrComputeIfAbsent(context.getRequiredTestClass(), Inside::new, Inside.class)
        .run(context.getRequiredTestMethod().getName() + " " + call.getExecutable().getName());
  }

  /**
   * Prepares a process that runs a main class in new Linux namespaces, with {@code home} as its
   * {@code HOME}.
   */
  public static ProcessBuilder program(Path home, Class<?> main, String... arguments)
      throws IOException {
    List<String> command = new ArrayList<>(List.of("unshare"));
    if (!Files.getAttribute(home, "unix:uid").equals(0)) {
      command.addAll(List.of("--map-root-user", "--map-auto"));
    }
    command.addAll(List.of("--net", "--pid", "--mount-proc", "--kill-child"));
    command.addAll(List.of("sh", "-c", "ip link set lo up && \"$@\"", "sh"));
    command.addAll(java(main));
    command.addAll(List.of(arguments));
    ProcessBuilder builder = new ProcessBuilder(command);
    Map<String, String> environment = builder.environment();
    environment.keySet().retainAll(List.of("SEAWEEDFS", "HELM", "KUBERNETES", "KUBECTL"));
    environment.put("PATH", System.getenv("PATH") + ":/usr/sbin:/sbin");
    environment.put("HOME", home.toString());
    environment.put("LC_ALL", "C.UTF-8");
    environment.put(MARKER, "yes");
    // Make the programs installed by config/test-programs available in the new HOME.
    Files.createSymbolicLink(
        Files.createDirectory(home.resolve(".cache")).resolve("millrace"),
        Path.of(System.getenv("HOME"), ".cache/millrace"));
    return builder;
  }

  /** Whether this JVM was started by {@link #program}. */
  public static boolean isInside() {
    return System.getenv(MARKER) != null;
  }

  /** Creates a scratch directory. */
  public static Path newDirectory() throws IOException {
    return Files.createTempDirectory(Path.of(System.getenv("HOME")), "test");
  }

  /** The command line that runs a main class with this JVM's flags and class path. */
  public static List<String> java(Class<?> main) {
    List<String> command =
        new ArrayList<>(
            List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString()));
    ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        .filter(flag -> !flag.startsWith("-javaagent") && !flag.startsWith("-agentlib"))
        .forEach(command::add);
    // Pass this property explicitly: Surefire sets it at run time, so it is not among the JVM
    // flags.
    command.add("-Dmillrace.build.directory=" + BuildDirectory.PATH);
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), main.getName()));
    return command;
  }

  /**
   * The JVM inside the namespace. It reads requests of the form "TEST METHOD", one per line, and
   * runs the method. The reply is an empty line on success, or a line describing the failure.
   */
  static final class Inside implements AutoCloseable {
    private final Path home = ServerProcess.newDirectory("namespace");
    private final Process process;

    Inside(Class<?> tests) {
      try {
        process =
            program(home, Inside.class, tests.getName())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    void run(String request) throws IOException, InterruptedException, ExecutionException {
      process.outputWriter(UTF_8).append(request).append('\n').flush();
      String failure;
      try {
        // Read on another thread, because the test's timeout cannot interrupt a blocking read.
        failure =
            CompletableFuture.supplyAsync(
                    () ->
                        process
                            .inputReader(UTF_8)
                            .lines()
                            .findFirst()
                            .orElse("the JVM in the namespace has ended"),
                    Thread::startVirtualThread)
                .get();
      } catch (InterruptedException e) {
        process.destroyForcibly();
        throw e;
      }
      if (!failure.isEmpty()) {
        throw new AssertionError(failure.replace('\0', '\n'));
      }
    }

    @Override
    public void close() throws IOException {
      process.getOutputStream().close();
      process.onExit().join();
      ServerProcess.delete(home);
    }

    @SuppressWarnings("SystemOut") // Replies to the parent JVM go to stdout.
    static void main(String[] arguments) throws Exception {
      PrintStream replies = System.out;
      System.setOut(System.err);
      Class<?> tests = Class.forName(arguments[0]);
      BufferedReader requests = new BufferedReader(new InputStreamReader(System.in, UTF_8));
      Map<String, Object> instances = new HashMap<>();
      for (String line = requests.readLine(); line != null; line = requests.readLine()) {
        String[] names = line.split(" ", 2);
        StringWriter failure = new StringWriter();
        try {
          ReflectionSupport.invokeMethod(
              ReflectionSupport.findMethod(tests, names[1]).orElseThrow(),
              instances.computeIfAbsent(names[0], _ -> ReflectionSupport.newInstance(tests)));
        } catch (Exception | AssertionError e) {
          e.printStackTrace(new PrintWriter(failure));
        }
        replies.println(failure.toString().replaceAll("[\r\n]", "\0"));
      }
      Runtime.getRuntime().halt(0);
    }
  }
}
