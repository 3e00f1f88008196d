package dev.millrace.engine.testing;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A stock redis-server for one test, on a free port and with its own directory.
 *
 * <p>Persistence is off unless the arguments enable it. Redis is the reference for Millrace's
 * behaviour, so a test fails rather than being skipped when it is not installed. The process exits
 * with the test's JVM.
 *
 * <pre>{@code
 * try (RealRedis redis = RealRedis.start("--maxmemory", "10mb")) {
 *   assertThat(redis.client().text("SET", "k", "v")).isEqualTo("OK");
 * }
 * }</pre>
 *
 * <p>Owned by: the test's thread.
 */
public final class RealRedis extends ProcessPeer {
  private static final int PORT_ATTEMPTS = 5;

  private RealRedis(@Nullable Path directory) {
    super("redis-server", directory);
  }

  /** Starts a server in a new temporary directory, which {@link #close} deletes. */
  public static RealRedis start(String... arguments) {
    return launch(program(), null, arguments);
  }

  /** Starts a server in this directory, which is not deleted on close. */
  public static RealRedis startIn(Path directory, String... arguments) {
    return launch(program(), directory, arguments);
  }

  /** {@code config/test-programs} installs a Redis 7.0 if the system has another release. */
  private static Path program() {
    Path installed =
        Path.of(System.getenv("HOME"), ".cache/millrace/redis-7.0.12/bin/redis-server");
    return Files.isExecutable(installed) ? installed : Program.require("redis-server");
  }

  static RealRedis launch(Path program, @Nullable Path directory, String... arguments) {
    for (int attempt = 1; ; attempt++) {
      RealRedis redis = new RealRedis(directory);
      List<String> command = new ArrayList<>();
      command.addAll(List.of(program.toString(), "--port", Integer.toString(redis.port())));
      command.addAll(List.of("--bind", "127.0.0.1", "--dir", redis.directory().toString()));
      command.addAll(List.of("--save", "", "--appendonly", "no"));
      // By default Redis delays a full sync by five seconds to wait for more replicas.
      command.addAll(List.of("--repl-diskless-sync-delay", "0"));
      command.addAll(List.of(arguments));
      try {
        redis.launch(command);
        return redis;
      } catch (IllegalStateException e) {
        redis.close();
        // Another process may take the free port before the server binds it.
        if (attempt == PORT_ATTEMPTS
            || !String.valueOf(e.getMessage()).contains("Address already in use")) {
          throw e;
        }
      }
    }
  }
}
