package dev.millrace.aof.zstd;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;

/** Stored bytes that can be read at any position: a file, an object in a bucket, an array. */
@FunctionalInterface
public interface ByteSource {
  /** Fills {@code into} from {@code position}; returns false if the data ends first. */
  boolean readFully(ByteBuffer into, long position) throws IOException;

  /** Returns a source that reads from an array. */
  static ByteSource of(byte[] bytes) {
    return (into, position) -> {
      if (position + into.remaining() > bytes.length) {
        return false;
      }
      into.put(bytes, (int) position, into.remaining());
      return true;
    };
  }

  /** Returns a source that reads from a file; position 0 maps to {@code start}. */
  static ByteSource of(FileChannel file, long start) {
    return (into, position) -> {
      for (long at = start + position; into.hasRemaining(); ) {
        int count = file.read(into, at);
        if (count < 0) {
          return false;
        }
        at += count;
      }
      return true;
    };
  }
}
