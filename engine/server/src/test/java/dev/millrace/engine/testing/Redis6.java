package dev.millrace.engine.testing;

import java.nio.file.Path;

/**
 * Redis 6.2, from which tests tagged "long" migrate. It is installed and found as {@link
 * LaterPeers} are.
 */
public final class Redis6 {
  private Redis6() {}

  /** The path of its {@code redis-server}. */
  public static Path server() {
    return LaterPeers.installed("REDIS6", "redis", "6.2.6", "server");
  }
}
