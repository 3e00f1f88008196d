package dev.millrace.engine.pipeline;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.protocol.Request;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes connections that send HTTP, to prevent cross-protocol scripting. A web page can make a
 * browser post a form to a local port, and the lines of the body would run as commands. So the
 * connection is closed at the {@code POST} or {@code Host:} line, before the body is reached.
 *
 * <p>Owned by: executor thread.
 */
final class WebRequests {
  private static final Logger LOG = LoggerFactory.getLogger(WebRequests.class);
  private static final byte[] POST = "post".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] HOST = "host:".getBytes(StandardCharsets.US_ASCII);

  /** Rate-limits the warning, so that repeated attempts do not flood the server log. */
  private static final long WARN_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Environment environment;
  private long nextWarnNanos;

  WebRequests(Environment environment) {
    this.environment = environment;
    this.nextWarnNanos = environment.nanoTime();
  }

  /**
   * Checks whether an unknown command is a line of an HTTP request.
   *
   * @return true if it is, and the connection was closed
   */
  boolean closeIfHttp(Client client, Request unknown) {
    Connection connection = client.connection();
    if (connection == null || !(unknown.is(0, POST) || unknown.is(0, HOST))) {
      return false;
    }
    long now = environment.nanoTime();
    if (now - nextWarnNanos >= 0) {
      nextWarnNanos = now + WARN_INTERVAL_NANOS;
      LOG.warn(
          "Possible SECURITY ATTACK detected. It looks like somebody is sending POST or Host:"
              + " commands to Millrace. This is likely due to an attacker attempting to use Cross"
              + " Protocol Scripting to compromise your instance. Connection from {} aborted.",
          connection.remoteAddress());
    }
    client.kill();
    return true;
  }
}
