package dev.millrace.engine.replication.transfer;

import java.io.IOException;
import java.nio.charset.StandardCharsets;

/** A replica's connection, as a transfer thread writes to it from memory. */
@FunctionalInterface
interface Wire {
  /** Returns when the socket has taken the bytes. */
  void send(byte[] bytes, int offset, int length) throws IOException;

  default void send(byte[] bytes) throws IOException {
    send(bytes, 0, bytes.length);
  }

  default void send(String text) throws IOException {
    send(text.getBytes(StandardCharsets.US_ASCII));
  }
}
