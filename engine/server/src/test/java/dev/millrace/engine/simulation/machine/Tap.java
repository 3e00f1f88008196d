package dev.millrace.engine.simulation.machine;

import java.nio.ByteBuffer;

/**
 * Observes what a process does with one socket, at the moment of each system call. A method must
 * not block. If it throws, the simulation fails.
 */
public interface Tap {
  Tap NONE = new Tap() {};

  default void read(ByteBuffer bytes) {}

  /** Called with the bytes that the socket has accepted. */
  default void wrote(ByteBuffer bytes) {}

  /** Called before the socket is closed. */
  default void closing() {}
}
