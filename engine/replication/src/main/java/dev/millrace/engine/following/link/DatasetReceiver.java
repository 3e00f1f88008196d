package dev.millrace.engine.following.link;

import dev.millrace.aof.files.DiskFullException;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.resync.BaseInput;
import dev.millrace.aof.resync.BaseMismatchException;
import dev.millrace.aof.resync.BasePart;
import dev.millrace.aof.resync.BaseTrailer;
import dev.millrace.aof.zstd.Envelope;
import dev.millrace.aof.zstd.EnvelopeReader;
import dev.millrace.aof.zstd.UndecodableException;
import dev.millrace.engine.following.connection.MasterConnection;
import dev.millrace.engine.following.connection.MasterHandshake;
import dev.millrace.engine.following.connection.MasterRefusal;
import java.io.IOException;
import java.nio.channels.ReadableByteChannel;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives the RDB of each full sync on a master link, decompresses it, and passes it to the {@link
 * MasterLink.Follower}.
 *
 * <p>Owned by: the master link thread; any thread may read the byte counts.
 */
final class DatasetReceiver {
  private static final Logger LOG = LoggerFactory.getLogger(MasterLink.class);

  /** Maximum number of times that the retry delay doubles after failed loads. */
  private static final int DOUBLINGS_MAX = 5;

  private final MasterLink link;
  private final MasterLink.Follower follower;
  private final Runnable onRead;
  private volatile long bytes = -1;
  private volatile long bytesRead;
  private int unloadableInARow;
  private @Nullable BasePart offered;

  /**
   * Creates the receiver.
   *
   * @param onRead called after each read
   */
  DatasetReceiver(MasterLink link, MasterLink.Follower follower, Runnable onRead) {
    this.link = link;
    this.follower = follower;
    this.onRead = onRead;
  }

  /** The size of the RDB being received; an estimate while it grows, or -1 if unknown. */
  long bytes() {
    return bytes < 0 ? bytes : Math.max(bytes, bytesRead);
  }

  /** Bytes of the RDB received so far. */
  long bytesRead() {
    return bytesRead;
  }

  /**
   * Returns how long to wait before reconnecting. The delay grows exponentially while RDBs keep
   * failing to load or to fit on the disk, because each attempt costs the master a snapshot.
   */
  long retryMillis(long usualMillis) {
    return usualMillis << Math.clamp(unloadableInARow - 1, 0, DOUBLINGS_MAX);
  }

  /**
   * If an earlier full sync was interrupted, tells the master how much of the snapshot we already
   * have. The master can then send only the rest. Called before PSYNC.
   */
  void offerResumption(MasterConnection connection) throws IOException, InterruptedException {
    BaseResumer resumer = follower.resumer();
    offered = resumer == null ? null : resumer.receivedPart();
    if (offered != null) {
      MasterHandshake.sendOptional(connection, "REPLCONF", BasePart.OPTION, offered.toString());
    }
  }

  /** Receives and loads the RDB of a full sync. Returns once the new dataset is installed. */
  void receive(MasterConnection from, DatasetPoint point) throws IOException, InterruptedException {
    bytesRead = 0;
    bytes = -1;
    String header = from.line();
    onRead.run();
    if (header.startsWith("-")) {
      throw MasterRefusal.of("the master refuses replication: ", header);
    }
    if (!link.isBaseFirst()) {
      LOG.info("Full resync from master: {}:{}", point.id(), point.offset());
    }
    BaseResumer resumer = follower.resumer();
    BasePart start = BasePart.announcedBy(header, point.offset(), offered);
    try {
      if (resumer != null && start != null) {
        receiveBase(from, point, start, resumer);
      } else {
        receiveNonResumable(from, point, header);
      }
      unloadableInARow = 0;
    } catch (UnloadableRdbException | UndecodableException | BaseMismatchException e) {
      unloadableInARow++;
      throw e;
    } catch (IOException e) {
      if (e instanceof DiskFullException || FileErrors.isLackOfSpace(e.getMessage())) {
        unloadableInARow++;
        throw follower.outOfSpace(link, e);
      }
      throw e;
    }
    LOG.info("MASTER <-> REPLICA sync: Finished with success ({} bytes)", bytesRead);
  }

  private void receiveBase(
      MasterConnection from, DatasetPoint point, BasePart start, BaseResumer resumer)
      throws IOException, InterruptedException {
    bytes = start.base().bytes();
    bytesRead = start.position();
    if (start.isResumed()) {
      LOG.info("MASTER <-> REPLICA sync: Resuming at byte {} of {}", bytesRead, bytes);
    }
    BaseTrailer trailer = new BaseTrailer(start.base());
    try (MasterLink.Copy copy = resumer.beginFullSync(link, point.id(), start, trailer)) {
      boolean isDeclaredPlain = start.base().isProvisional() && declaresPlain(from.line());
      RdbPayload payload = RdbPayload.fromHeader(from.line(), from, trailer, _ -> onRead.run());
      try (EnvelopeReader decoded = new EnvelopeReader(payload, Envelope.RDB)) {
        // A payload without a length is compressed, unless the master says otherwise. We cannot
        // detect compression by zstd's magic bytes: a resumed transfer starts in the middle of the
        // RDB, where any bytes can occur.
        ReadableByteChannel plain = isDeclaredPlain || payload.bytes() >= 0 ? payload : decoded;
        copy.receive(new BaseInput(plain, start, trailer, this::progressed));
        copy.install();
      }
    }
  }

  private static boolean declaresPlain(String line) throws IOException {
    return switch (line) {
      case BaseTrailer.PLAIN -> true;
      case BaseTrailer.COMPRESSED -> false;
      default -> throw new IOException("the master sent an invalid encoding for its base: " + line);
    };
  }

  private void receiveNonResumable(MasterConnection from, DatasetPoint point, String header)
      throws IOException, InterruptedException {
    RdbPayload payload = RdbPayload.fromHeader(header, from, null, this::progressed);
    try (EnvelopeReader rdb = new EnvelopeReader(payload, Envelope.RDB)) {
      // Report the size of a compressed RDB as unknown, because its length says little about the
      // size of the dataset.
      boolean isCompressed = from.hasOfferedZstd() && rdb.detectFormat() && rdb.isCompressed();
      bytes = isCompressed ? -1 : payload.bytes();
      try (MasterLink.Copy copy = follower.startFullSync(link, point.id(), point.offset(), bytes)) {
        copy.receive(rdb);
        copy.install();
      }
    }
  }

  private void progressed(long received) {
    onRead.run();
    bytesRead = received;
  }
}
