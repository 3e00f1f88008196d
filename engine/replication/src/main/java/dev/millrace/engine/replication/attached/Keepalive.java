package dev.millrace.engine.replication.attached;

import dev.millrace.engine.net.Connection;
import java.nio.ByteBuffer;

/**
 * The newlines that keep a replica from timing out while it waits for a line from its master. After
 * that line, a newline would corrupt the RDB or the replication stream.
 *
 * <p>Thread-safe. Whatever is written to the connection after {@link #stop} follows every newline.
 */
public final class Keepalive {
  private enum State {
    OFF,
    ON
  }

  private final Connection connection;
  private State state = State.OFF;

  public Keepalive(Connection connection) {
    this.connection = connection;
  }

  public synchronized void start() {
    state = State.ON;
  }

  synchronized void stop() {
    state = State.OFF;
  }

  /** Sends a newline if the replica is waiting. Called once a second. */
  public synchronized void send() {
    if (state == State.ON) {
      connection.write(ByteBuffer.allocateDirect(1).put(0, (byte) '\n'), () -> {});
    }
  }
}
