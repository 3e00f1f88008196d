package dev.millrace.engine.server;

import dev.millrace.engine.warmup.Host;

/** Gives the tests of the warm-up a server's {@link Host}. */
public final class WarmUpHosts {
  private WarmUpHosts() {}

  public static Host of(Server server) {
    return server.warmUpHost();
  }
}
