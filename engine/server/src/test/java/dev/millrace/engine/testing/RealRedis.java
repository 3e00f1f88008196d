package dev.millrace.engine.testing;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A stock redis-server started for one test, on a free port, in a directory of its own.
 *
 * <p>Persistence is off unless the arguments turn it on. The server is the specification Millrace
 * is compared with, so it is never skipped: where it is missing the test fails. The process dies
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
    return launch(Program.require("redis-server"), null, arguments);
  }

  /** Starts a server in this directory, which is left as the server leaves it. */
  public static RealRedis startIn(Path directory, String... arguments) {
    return launch(Program.require("redis-server"), directory, arguments);
  }

  static RealRedis launch(Path program, @Nullable Path directory, String... arguments) {
    for (int attempt = 1; ; attempt++) {
      RealRedis redis = new RealRedis(directory);
      List<String> command = new ArrayList<>();
      command.addAll(List.of(program.toString(), "--port", Integer.toString(redis.port())));
      command.addAll(List.of("--bind", "127.0.0.1", "--dir", redis.directory().toString()));
      command.addAll(List.of("--save", "", "--appendonly", "no"));
      // By itself it has every replica wait five seconds for others.
      command.addAll(List.of("--repl-diskless-sync-delay", "0"));
      command.addAll(List.of(arguments));
      try {
        redis.launch(command);
        return redis;
      } catch (IllegalStateException e) {
        redis.close();
        // Another process may take the port between our look and the server's bind.
        if (attempt == PORT_ATTEMPTS
            || !String.valueOf(e.getMessage()).contains("Address already in use")) {
          throw e;
        }
      }
    }
  }
}
