package dev.millrace.engine.simulation.machine;

import dev.millrace.aof.resync.BasePart;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A fault that interrupts the next full sync. While the master sends its RDB (the base snapshot),
 * the fault breaks the connection at a chosen byte.
 */
public final class BaseBreak {
  /** The part of the snapshot transfer in which the connection breaks. */
  public enum Place {
    /**
     * The two lines before the snapshot: the {@code +BASE} line that announces it, and the line
     * that gives its length.
     */
    HEADER,
    BODY,
    /**
     * Breaks the connection inside the checksum that ends the RDB.
     *
     * <p>A compressed transfer ends with an EOF marker, so it breaks inside that marker instead.
     * The replica's RDB is still incomplete, because the replica waits for the marker before it
     * uses the last zstd frame.
     */
    LAST_CHECKSUM
  }

  private enum Stage {
    BEFORE,
    ANNOUNCEMENT,
    LENGTH,
    BASE
  }

  private static final String ANNOUNCEMENT = "+BASE ";
  private static final String MARKED = "$EOF:";
  private static final int HEADER_BYTES = 75;
  private static final int CHECKSUM_BYTES = 8;

  private final Place place;
  private final double fraction;
  private final Runnable onBreak;
  private final Map<SimulatedSocket, Scan> scans = new HashMap<>();
  private boolean isDone;

  /**
   * Creates a fault that has not triggered yet.
   *
   * @param fraction where to break within the chosen part of the transfer: 0 is its start, and 1 is
   *     its end
   * @param onBreak called when the connection breaks
   */
  public BaseBreak(Place place, double fraction, Runnable onBreak) {
    this.place = place;
    this.fraction = fraction;
    this.onBreak = onBreak;
  }

  public boolean isDone() {
    return isDone;
  }

  /**
   * Returns how many bytes of this write reach the peer. Normally all of them do. A smaller result
   * means that the connection breaks after that many bytes.
   */
  int deliveredBytes(SimulatedSocket socket, ByteBuffer bytes) {
    Scan scan = scans.computeIfAbsent(socket, _ -> new Scan());
    for (int i = 0; i < bytes.remaining() && !isDone; i++) {
      if (!scan.passes((char) (bytes.get(bytes.position() + i) & 0xff))) {
        isDone = true;
        onBreak.run();
        return i;
      }
    }
    return bytes.remaining();
  }

  /** Parses the output of one socket, to find the byte at which to break the connection. */
  private final class Scan {
    private final StringBuilder recent = new StringBuilder();
    private Stage stage = Stage.BEFORE;
    private long left = Long.MAX_VALUE;
    private long missingBytes;
    private @Nullable String mark;

    boolean passes(char next) {
      if (left-- <= 0) {
        return false;
      }
      recent.append(next);
      return switch (stage) {
        case BEFORE -> {
          if (endsWith(ANNOUNCEMENT)) {
            enter(Stage.ANNOUNCEMENT);
            left = place == Place.HEADER ? (long) (fraction * HEADER_BYTES) : left;
          }
          yield true;
        }
        case ANNOUNCEMENT -> {
          if (next == '\n') {
            missingBytes =
                Objects.requireNonNull(BasePart.tryParse(recent.toString().strip())).missingBytes();
            enter(Stage.LENGTH);
          }
          yield true;
        }
        case LENGTH -> next != '\n' || endLine(recent.toString().strip());
        case BASE -> mark == null || !endsWith(mark);
      };
    }

    /** Skips keepalives, and the line that names the encoding of a base with a trailer. */
    private boolean endLine(String line) {
      recent.setLength(0);
      return !line.startsWith("$") || beginBase(line);
    }

    /**
     * Called just before the master sends the first byte of the RDB. Computes how many more bytes
     * to deliver before breaking the connection. Returns false if the connection must break right
     * now.
     *
     * @param header the line that precedes the RDB: {@code $<length>} or {@code $EOF:<marker>}
     */
    private boolean beginBase(String header) {
      enter(Stage.BASE);
      if (header.startsWith(MARKED)) {
        mark = header.substring(MARKED.length(), MARKED.length() + CHECKSUM_BYTES);
        // The master sends "$EOF:" instead of a length when it compresses the RDB, or has only an
        // estimate. Assume half of the announced length, which is typical for the test data.
        left = place == Place.BODY ? (long) (fraction * missingBytes / 2) : Long.MAX_VALUE;
      } else {
        long span = place == Place.BODY ? missingBytes : Math.min(missingBytes, CHECKSUM_BYTES);
        left = missingBytes - span + (long) (fraction * span);
      }
      return place != Place.HEADER;
    }

    private void enter(Stage next) {
      stage = next;
      recent.setLength(0);
    }

    private boolean endsWith(String text) {
      recent.delete(0, Math.max(0, recent.length() - text.length()));
      return text.contentEquals(recent);
    }
  }
}
