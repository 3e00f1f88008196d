package dev.millrace.aof.transfer;

import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.resync.BaseTrailer;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationId;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends the RDB of a full sync, or the remainder of an interrupted RDB, one step at a time.
 * Converts the RDB for Valkey or compresses it where needed.
 *
 * <p>Owned by: the thread that has the transfer's turn.
 */
final class BaseTransfer implements Closeable {
  private enum Stage {
    /** Tries to open a growing base under its temporary name. */
    OPEN_DRAFT,
    /** Verifies and opens a base, once it is complete. */
    OPEN,
    /** Waits for the commit of the base's offset, and finds its length for Valkey. */
    HEADER,
    BODY,
    /** Sends what the compressor holds of a growing base, as its keepalive. */
    FLUSH,
    CONVERTED_BODY,
    TRAILER,
    /** The socket has been given the last byte. */
    QUEUED
  }

  private final BaseFile base;
  private final @Nullable Function<SegmentFile, BaseConversion> newConversion;
  private final TransferSocket socket;
  private final TransferTarget target;
  private final ReplicationCounters counters;

  /** Null if the RDB is sent uncompressed. */
  private final @Nullable TransferEncoder encoder;

  /** Null for a base that was complete when its transfer began. */
  private final @Nullable GrowingBaseReader growing;

  private final String mark;
  private Stage stage;
  private @Nullable SegmentFile file;
  private @Nullable BaseConversion conversion;
  private long position;

  /** The RDB's length, or how far it may be sent without asking {@link #growing} again. */
  private long end;

  BaseTransfer(
      Environment environment,
      BaseDelivery delivery,
      TransferSocket socket,
      @Nullable TransferEncoder linkEncoder,
      TransferTarget target,
      ReplicationCounters counters) {
    this.base = delivery.file();
    this.newConversion = delivery.conversion();
    this.socket = socket;
    this.target = target;
    this.counters = counters;
    this.encoder = linkEncoder != null && linkEncoder.compressesBase() ? linkEncoder : null;
    GrowingBase unfinished = base.growing();
    this.growing =
        unfinished == null ? null : new GrowingBaseReader(environment, unfinished, target);
    this.mark = ReplicationId.random(environment.newRandom()).hex();
    this.stage = growing == null ? Stage.OPEN : Stage.OPEN_DRAFT;
    this.position = base.position();
    this.end = growing == null ? base.bytes() : position;
  }

  /** Whether the RDB is sent between EOF markers instead of after its length. */
  boolean marksEnd() {
    return encoder != null || base.isOpenEnded();
  }

  boolean isQueued() {
    return stage == Stage.QUEUED;
  }

  /** Call only when the socket has nothing to wait for. */
  Wait step() throws IOException {
    return switch (stage) {
      case OPEN_DRAFT -> openDraft();
      case OPEN -> open();
      case HEADER -> sendHeader();
      case BODY -> sendBody();
      case FLUSH -> flush();
      case CONVERTED_BODY -> sendConverted();
      case TRAILER -> sendTrailer();
      case QUEUED -> Wait.NONE;
    };
  }

  private Wait openDraft() throws IOException {
    file = Objects.requireNonNull(growing).openDraft(socket);
    return enter(file == null ? Stage.OPEN : Stage.HEADER);
  }

  private Wait open() throws IOException {
    if (growing != null && !growing.isComplete()) {
      return GrowingBaseReader.FOR_MORE;
    }
    if (base.content().verifyStep() > 0) {
      return Wait.NONE;
    }
    file = base.open();
    socket.prepare(file);
    // Valkey gets a growing base only if it needs no conversion.
    if (newConversion != null && growing == null) {
      conversion = newConversion.apply(file);
    }
    return enter(Stage.HEADER);
  }

  private Wait sendHeader() throws IOException {
    if (growing == null && target.sendLimit() < base.offset()) {
      return StreamTransfer.FOR_JOURNAL;
    }
    if (conversion != null && conversion.measureStep()) {
      return Wait.NONE;
    }
    BaseConversion converted = conversion != null && conversion.isConverted() ? conversion : null;
    end = converted == null ? end : converted.bytes();
    // The header goes through the event loop, so it follows a keepalive that is still queued there.
    target.baseBegins();
    if (marksEnd()) {
      String encoding = encoder == null ? BaseTrailer.PLAIN : BaseTrailer.COMPRESSED;
      socket.queue((base.hasTrailer() ? encoding + "\r\n" : "") + "$EOF:" + mark + "\r\n");
    } else {
      socket.queue("$" + (end - position) + "\r\n");
    }
    if (encoder != null) {
      encoder.beginBase();
    }
    return enter(converted == null ? Stage.BODY : Stage.CONVERTED_BODY);
  }

  private Wait sendBody() throws IOException {
    if (position == end && growing != null) {
      end = growing.sendableEnd(position);
      if (position == end && !growing.hasEndedAt(position)) {
        return GrowingBaseReader.FOR_MORE;
      }
    }
    if (position == end) {
      return enter(Stage.TRAILER);
    }
    SegmentFile open = Objects.requireNonNull(file);
    long count =
        encoder == null
            ? socket.sendSome(open, position, end - position)
            : encoder.append(open, position, end - position);
    counters.sentFromBase(count);
    position += count;
    if (position == end && !marksEnd()) {
      return enter(Stage.QUEUED);
    }
    return enter(position == end && growing != null && encoder != null ? Stage.FLUSH : Stage.BODY);
  }

  private Wait flush() {
    Objects.requireNonNull(encoder).flushBase();
    return enter(Stage.BODY);
  }

  private Wait sendConverted() throws IOException {
    ByteBuffer bytes = Objects.requireNonNull(conversion).convertStep();
    if (bytes == null) {
      return enter(Stage.TRAILER);
    }
    counters.sentFromBase(bytes.remaining());
    position += bytes.remaining();
    if (encoder == null) {
      socket.queue(bytes);
    } else {
      encoder.append(bytes);
    }
    return enter(position == end && !marksEnd() ? Stage.QUEUED : Stage.CONVERTED_BODY);
  }

  private Wait sendTrailer() {
    if (encoder != null) {
      encoder.endBase();
    }
    if (base.hasTrailer()) {
      socket.queue(base.trailer());
    }
    if (marksEnd()) {
      socket.queue(mark);
    }
    return enter(Stage.QUEUED);
  }

  private Wait enter(Stage next) {
    stage = next;
    return Wait.NONE;
  }

  /** Idempotent. */
  @Override
  public void close() throws IOException {
    try (SegmentFile _ = file;
        BaseConversion _ = conversion) {
      file = null;
      conversion = null;
    }
  }
}
