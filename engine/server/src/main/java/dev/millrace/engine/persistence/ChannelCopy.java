package dev.millrace.engine.persistence;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;

/** Copies an RDB from a socket or a file to where it is kept. */
public final class ChannelCopy {
  private static final int BUFFER_BYTES = 256 << 10;

  private ChannelCopy() {}

  /** Writes everything that {@code from} has to {@code to}. */
  public static void drain(ReadableByteChannel from, WritableByteChannel to) throws IOException {
    ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);
    while (from.read(buffer.clear()) >= 0) {
      buffer.flip();
      while (buffer.hasRemaining()) {
        to.write(buffer);
      }
    }
  }
}
