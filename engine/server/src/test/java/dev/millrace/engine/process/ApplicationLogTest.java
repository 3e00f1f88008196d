package dev.millrace.engine.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.server.MillraceServer;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.ILoggerFactory;
import org.slf4j.IMarkerFactory;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;
import org.slf4j.event.Level;
import org.slf4j.helpers.BasicMarkerFactory;
import org.slf4j.helpers.LegacyAbstractLogger;
import org.slf4j.helpers.MessageFormatter;
import org.slf4j.helpers.NOPMDCAdapter;
import org.slf4j.spi.MDCAdapter;
import org.slf4j.spi.SLF4JServiceProvider;

/** Checks that an embedded server uses the host application's logging configuration unchanged. */
@Timeout(120)
@Tag("slow")
class ApplicationLogTest {
  @TempDir Path directory;

  @Test
  void shouldLogThroughAProviderOtherThanLogback() throws IOException {
    Path services = Files.createDirectories(directory.resolve("META-INF/services"));
    Files.writeString(
        services.resolve(SLF4JServiceProvider.class.getName()), PlainProvider.class.getName());
    String withoutLogback =
        Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(part -> !part.contains("logback"))
            .collect(Collectors.joining(File.pathSeparator));

    assertThat(logOfApplication(withoutLogback))
        .contains("application: begins", "application: Ready to accept connections on port 0")
        .allSatisfy(line -> assertThat(line).startsWith("application: "));
  }

  @Test
  void shouldNotChangeTheApplicationsLogbackConfiguration() throws IOException {
    Files.writeString(
        directory.resolve("logback-test.xml"),
        """
        <configuration>
          <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">
            <encoder><pattern>application: %msg%n</pattern></encoder>
          </appender>
          <root level="INFO"><appender-ref ref="OUT"/></root>
        </configuration>
        """);

    assertThat(logOfApplication(System.getProperty("java.class.path")))
        .contains("application: begins", "application: Ready to accept connections on port 0")
        .allSatisfy(line -> assertThat(line).startsWith("application: "));
  }

  /**
   * Runs the application and returns its output up to the point where the embedded server is ready.
   */
  private List<String> logOfApplication(String classPath) throws IOException {
    Process application =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "--add-exports=java.base/sun.nio.ch=ALL-UNNAMED",
                "--add-exports=java.base/jdk.internal.ref=ALL-UNNAMED",
                "-cp",
                directory + File.pathSeparator + classPath,
                Application.class.getName(),
                directory.toString())
            .redirectErrorStream(true)
            .start();
    List<String> lines = new ArrayList<>();
    try (BufferedReader out = application.inputReader()) {
      String line = out.readLine();
      while (line != null) {
        lines.add(line);
        line = line.contains("Ready to accept") ? null : out.readLine();
      }
    } finally {
      application.destroyForcibly();
    }
    assertThat(directory.resolve("redis.log")).doesNotExist();
    return lines;
  }

  /** A host application that logs one line and then starts the server. */
  static final class Application {
    private Application() {}

    public static void main(String[] arguments) throws InterruptedException {
      LoggerFactory.getLogger(Application.class).info("begins");
      MillraceServer.main(
          new String[] {
            "--unixsocket",
            arguments[0] + "/socket",
            "--port",
            "0",
            "--appendonly",
            "no",
            "--save",
            "",
            "--dir",
            arguments[0],
            "--logfile",
            "redis.log"
          });
    }
  }

  /** A minimal SLF4J provider that replaces Logback and prints every message. */
  public static final class PlainProvider implements SLF4JServiceProvider {
    private final IMarkerFactory markers = new BasicMarkerFactory();
    private final MDCAdapter context = new NOPMDCAdapter();

    @Override
    public ILoggerFactory getLoggerFactory() {
      return _ -> new PlainLogger();
    }

    @Override
    public IMarkerFactory getMarkerFactory() {
      return markers;
    }

    @Override
    public MDCAdapter getMDCAdapter() {
      return context;
    }

    @Override
    public String getRequestedApiVersion() {
      return "2.0.99";
    }

    @Override
    public void initialize() {}
  }

  private static final class PlainLogger extends LegacyAbstractLogger {
    private static final long serialVersionUID = 1;

    @Override
    public boolean isTraceEnabled() {
      return false;
    }

    @Override
    public boolean isDebugEnabled() {
      return false;
    }

    @Override
    public boolean isInfoEnabled() {
      return true;
    }

    @Override
    public boolean isWarnEnabled() {
      return true;
    }

    @Override
    public boolean isErrorEnabled() {
      return true;
    }

    @Override
    protected String getFullyQualifiedCallerName() {
      return PlainLogger.class.getName();
    }

    @Override
    protected void handleNormalizedLoggingCall(
        Level level, Marker marker, String text, Object[] arguments, Throwable thrown) {
      System.out.println("application: " + MessageFormatter.basicArrayFormat(text, arguments));
    }
  }
}
