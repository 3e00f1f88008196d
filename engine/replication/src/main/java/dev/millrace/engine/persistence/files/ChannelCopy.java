package dev.millrace.engine.persistence.files;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;

/** Copies an RDB from a socket or a file to its destination. */
public final class ChannelCopy {
  private static final int BUFFER_BYTES = 256 << 10;

  private ChannelCopy() {}

  /** Copies {@code from} to {@code to} until EOF. */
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
