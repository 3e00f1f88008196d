package dev.millrace.engine.replication.transfer;

import java.io.IOException;
import java.nio.charset.StandardCharsets;

/** A blocking byte sink through which a transfer thread writes to a replica. */
@FunctionalInterface
interface Wire {
  /** Blocks until the bytes are written to the socket. */
  void send(byte[] bytes, int offset, int length) throws IOException;

  default void send(byte[] bytes) throws IOException {
    send(bytes, 0, bytes.length);
  }

  default void send(String text) throws IOException {
    send(text.getBytes(StandardCharsets.US_ASCII));
  }
}
