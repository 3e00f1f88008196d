package dev.millrace.engine.simulation.scenario;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import dev.millrace.aof.zstd.Envelope;
import dev.millrace.engine.simulation.machine.SimulatedSocket;
import dev.millrace.engine.simulation.machine.Tap;
import dev.millrace.engine.simulation.machine.World;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A master's socket to a replica. From the bytes on it, this class knows whether the replica keeps
 * up, and how much of the replication stream the master has handed over.
 *
 * <p>A replica that acknowledges the end of the stream has been sent exactly that much. Counting
 * starts there, so the handshake and the full sync need no parsing.
 */
final class ReplicaLink implements Tap {
  private static final Pattern ACK = Pattern.compile("\nACK\r\n\\$\\d+\r\n(\\d+)\r\n");
  private static final Pattern PSYNC = Pattern.compile("\nPSYNC\r\n(?:.+\r\n){3}(\\d+)\r\n");
  private static final long NEVER = Long.MAX_VALUE;

  private enum Format {
    UNKNOWN,
    PLAIN,
    ZSTD
  }

  /** An ACK, with the time and the end of the master's stream when the master read it. */
  record Ack(long offset, long nanos, long streamEnd) {}

  final Member replica;

  private final World world;
  private final SimulatedSocket socket;
  private final LongSupplier streamEnd;
  private final Consumer<ReplicaLink> onClose;
  private long caughtUpNanos = NEVER;
  private long sentOffset;
  private long requestedOffset;
  private long resumedOffset;
  private Format format = Format.UNKNOWN;
  private byte[] partialFrame = {};
  private String partialRequest = "";
  private boolean hasAskedToSync;
  private boolean isOpen = true;
  private @Nullable Ack firstAck;
  private @Nullable Ack lastAck;

  /** Calls {@code onClose} just before the master closes the socket. */
  ReplicaLink(
      World world,
      Member replica,
      SimulatedSocket socket,
      LongSupplier streamEnd,
      Consumer<ReplicaLink> onClose) {
    this.world = world;
    this.replica = replica;
    this.socket = socket;
    this.streamEnd = streamEnd;
    this.onClose = onClose;
  }

  /** Whether the replica had caught up at that time, and its socket has been usable ever since. */
  boolean keepsUpSince(long nanos) {
    return caughtUpNanos <= nanos && !socket.isHungUp();
  }

  /** Valid only while the replica keeps up. */
  long sentOffset() {
    return sentOffset;
  }

  boolean hasAskedToSync() {
    return hasAskedToSync;
  }

  /** Whether the master has not closed the socket yet. */
  boolean isOpen() {
    return isOpen;
  }

  @Nullable Ack firstAck() {
    return firstAck;
  }

  @Nullable Ack lastAck() {
    return lastAck;
  }

  long acknowledgedOffset() {
    return lastAck == null ? 0 : lastAck.offset();
  }

  /** What the replica says that it has: in an ACK, or in a PSYNC that the master has accepted. */
  long reportedOffset() {
    return Math.max(acknowledgedOffset(), resumedOffset);
  }

  boolean isFull() {
    return !socket.isWritable();
  }

  /**
   * Notes a line of the master's server log, because the socket does not show the bytes' source.
   */
  void logged(String line) {
    if (line.contains("fell behind the backlog") && line.contains(replica.address())) {
      caughtUpNanos = NEVER;
    }
    String asked = replica.address() + ":" + socket.remote().getPort() + " asked for";
    if (line.contains(asked) && line.contains("; partial resync")) {
      resumedOffset = requestedOffset;
    }
  }

  @Override
  public void read(ByteBuffer bytes) {
    String requests = partialRequest + StandardCharsets.ISO_8859_1.decode(bytes);
    hasAskedToSync |= requests.contains("\nPSYNC\r");
    partialRequest = requests;
    Matcher psync = PSYNC.matcher(requests);
    if (psync.find()) {
      // PSYNC names the first byte that is missing, and counts from 1.
      requestedOffset = Long.parseLong(psync.group(1)) - 1;
    }
    Matcher ack = ACK.matcher(requests);
    while (ack.find()) {
      partialRequest = requests.substring(ack.end());
      long offset = Long.parseLong(ack.group(1));
      if (offset > 0) {
        lastAck = new Ack(offset, world.nanos(), streamEnd.getAsLong());
        firstAck = firstAck == null ? lastAck : firstAck;
      }
      if (caughtUpNanos != NEVER) {
        replica.require(offset <= sentOffset, "acknowledges more than its socket has carried");
      } else if (offset > 0 && offset == streamEnd.getAsLong() && !replica.settings.isDelayed()) {
        caughtUpNanos = world.nanos();
        sentOffset = offset;
        partialFrame = new byte[0];
      }
    }
  }

  @Override
  public void wrote(ByteBuffer bytes) {
    if (isFull()) {
      caughtUpNanos = NEVER;
    }
    if (caughtUpNanos == NEVER || !bytes.hasRemaining()) {
      return;
    }
    if (format == Format.UNKNOWN) {
      format = bytes.get(0) == '*' ? Format.PLAIN : Format.ZSTD;
      bytes.position(bytes.get(0) == Envelope.MAGIC.charAt(0) ? Envelope.STREAM.bytes().length : 0);
    }
    if (format == Format.PLAIN) {
      sentOffset += bytes.remaining();
    } else {
      countFrames(bytes);
    }
  }

  private void countFrames(ByteBuffer bytes) {
    byte[] rest =
        ByteBuffer.allocate(partialFrame.length + bytes.remaining())
            .put(partialFrame)
            .put(bytes)
            .array();
    for (int length = frameBytes(rest); length > 0; length = frameBytes(rest)) {
      sentOffset += Zstd.getFrameContentSize(rest);
      rest = Arrays.copyOfRange(rest, length, rest.length);
    }
    partialFrame = rest;
  }

  /** The length of the first frame, or 0 if it is incomplete. */
  private static int frameBytes(byte[] bytes) {
    try {
      return bytes.length == 0 ? 0 : (int) Zstd.findFrameCompressedSize(bytes);
    } catch (ZstdException incomplete) {
      return 0;
    }
  }

  @Override
  public void closing() {
    isOpen = false;
    onClose.accept(this);
  }
}
