package dev.millrace.engine.testing;

import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Newer Redis and Valkey servers that the slow and long tiers compare against. {@code
 * config/test-programs slow} installs them from conda-forge. An environment variable can name
 * another {@code bin} directory instead.
 */
public enum LaterPeers {
  REDIS_8("REDIS8", "redis", "8.8.0"),
  VALKEY_9("VALKEY9", "valkey", "9.1.0");

  private final String variable;
  private final String product;
  private final String version;

  LaterPeers(String variable, String product, String version) {
    this.variable = variable;
    this.product = product;
    this.version = version;
  }

  /** Starts a server in a new temporary directory, as {@link RealRedis#start} does. */
  public RealRedis start(String... arguments) {
    return RealRedis.launch(server(), null, arguments);
  }

  /** Starts a server in this directory, as {@link RealRedis#startIn} does. */
  public RealRedis startIn(Path directory, String... arguments) {
    return RealRedis.launch(server(), directory, arguments);
  }

  /** The path of {@code redis-server} or {@code valkey-server}. */
  public Path server() {
    return program("server");
  }

  /** The path of {@code redis-cli} or {@code valkey-cli}. */
  public Path cli() {
    return program("cli");
  }

  private Path program(String kind) {
    return installed(variable, product, version, kind);
  }

  static Path installed(String variable, String product, String version, String kind) {
    String named = System.getenv(variable);
    Path bin =
        named != null
            ? Path.of(named)
            : Path.of(System.getenv("HOME"), ".cache", "millrace", product + "-" + version, "bin");
    Path program = bin.resolve(product + "-" + kind);
    if (!Files.isExecutable(program)) {
      throw new IllegalStateException(program + " is missing: config/test-programs installs it");
    }
    return program;
  }
}
