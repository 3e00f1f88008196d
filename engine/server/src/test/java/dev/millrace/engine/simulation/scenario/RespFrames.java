package dev.millrace.engine.simulation.scenario;

import java.nio.ByteBuffer;
import java.util.function.ObjLongConsumer;

/** Splits the bytes in one direction of a socket into RESP2 requests or replies. */
final class RespFrames {
  private static final int HEAD_BYTES = 24;

  private final ObjLongConsumer<String> onFrame;
  private final StringBuilder head = new StringBuilder();
  private final StringBuilder line = new StringBuilder();
  private long position;
  private int valuesLeft = 1;
  private int bulkBytesLeft;

  /** Calls {@code onFrame} with the first bytes of each frame, and the position after its last. */
  RespFrames(ObjLongConsumer<String> onFrame) {
    this.onFrame = onFrame;
  }

  void add(ByteBuffer bytes) {
    while (bytes.hasRemaining()) {
      char next = (char) (bytes.get() & 0xff);
      position++;
      if (head.length() < HEAD_BYTES) {
        head.append(next);
      }
      if (bulkBytesLeft > 0) {
        int skipped =
            head.length() < HEAD_BYTES ? 0 : Math.min(bulkBytesLeft - 1, bytes.remaining());
        bytes.position(bytes.position() + skipped);
        position += skipped;
        bulkBytesLeft -= 1 + skipped;
      } else if (next == '\n') {
        endLine();
      } else {
        line.append(next);
      }
    }
  }

  private void endLine() {
    char type = line.charAt(0);
    int size = type == '*' || type == '$' ? Integer.parseInt(line, 1, line.length() - 1, 10) : 0;
    line.setLength(0);
    if (type == '$' && size >= 0) {
      // The line break after these bytes ends the value.
      bulkBytesLeft = size;
      return;
    }
    valuesLeft += Math.max(size, 0) - 1;
    if (valuesLeft == 0) {
      onFrame.accept(head.toString(), position);
      head.setLength(0);
      valuesLeft = 1;
    }
  }
}
