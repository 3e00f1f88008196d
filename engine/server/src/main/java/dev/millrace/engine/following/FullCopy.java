package dev.millrace.engine.following;

import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.KeyLoadDelay;
import dev.millrace.engine.core.Loading;
import dev.millrace.engine.pipeline.ExecutorCalls;
import dev.millrace.engine.recovery.RdbAux;
import dev.millrace.engine.snapshot.KeyspaceLoader;
import dev.millrace.engine.snapshot.RdbFormatException;
import dev.millrace.engine.snapshot.RdbReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A master's dataset on its way into this server.
 *
 * <pre>
 * beside the old one (repl-diskless-load):            in its place:
 * 1. loaded as it comes, and written to the draft     1. received into the draft of the log's next
 *    of the log's next base; the old one stays, and      base, or a file      the old one serves
 *    serves when it is of the same history            2. the old one goes                  -LOADING
 *                                                     3. the file is loaded                -LOADING
 *                                                     (little is loaded as if beside it)
 * then in both:
 * 4. the log is replaced by one that begins with that base, as {@code LogKeeper} has it; in the
 *    midst of that the executor exchanges the datasets, and the stream goes on at the master's
 *    offset, all in one step
 * </pre>
 *
 * <p>A dataset that cannot be loaded whole is dropped whole: nobody sees a part of it, in memory or
 * after a restart.
 *
 * <p>Owned by: the link's thread.
 */
final class FullCopy implements MasterLink.Copy {
  private static final Logger LOG = LoggerFactory.getLogger(FullCopy.class);

  private final Config config;
  private final ExecutorCalls executor;
  private final CopyTakeover takeover;
  private final CopyOffer offer;
  private final MasterLink link;
  private final CopyTerms terms;
  private final SecondDatasetRoom room;
  private final CopyLog log;
  private final DatasetSwitch switching;
  private final LostMaster lostMaster;
  private final List<byte[]> libraries = new ArrayList<>();
  private @Nullable IncomingDataset incoming;
  private Map<String, String> auxFields = Map.of();
  private boolean emptied;

  /**
   * Begins to receive; nothing of the server changes yet.
   *
   * @param log is closed with this
   * @param switching puts it in the place of ours
   */
  FullCopy(
      Config config,
      ExecutorCalls executor,
      CopyTakeover takeover,
      CopyOffer offer,
      CopyTerms terms,
      SecondDatasetRoom room,
      CopyLog log,
      DatasetSwitch switching,
      LostMaster lostMaster) {
    this.config = config;
    this.executor = executor;
    this.takeover = takeover;
    this.offer = offer;
    this.link = offer.link();
    this.terms = terms;
    this.room = room;
    this.log = log;
    this.switching = switching;
    this.lostMaster = lostMaster;
  }

  @Override
  public void receive(ReadableByteChannel rdb) throws IOException, InterruptedException {
    try {
      boolean isLittle = offer.bytes() >= 0 && !Loading.isSeen(config, offer.bytes());
      if (!isLittle && terms.beside(offer.bytes(), room)) {
        begin(terms.sameHistory() ? Loading.Kind.ASYNC : Loading.Kind.BLOCKING);
        load(rdb, log.draft());
      } else {
        log.store(rdb);
        FileChannel stored = log.stored();
        if (Loading.isSeen(config, stored.size())) {
          empty();
        }
        load(stored, null);
      }
    } catch (IOException e) {
      LOG.error(
          "discarding the master's dataset after receiving {} bytes (announced: {}): {}. {}",
          link.copyBytesRead(),
          offer.bytes() < 0 ? "unknown" : offer.bytes(),
          e.getMessage(),
          emptied
              ? "This server is empty until the next full sync; its AOF keeps the"
                  + " previous data."
              : "The previous dataset is kept.");
      throw e;
    }
  }

  private void begin(Loading.Kind kind) throws IOException, InterruptedException {
    LOG.info(
        "MASTER <-> REPLICA sync: Loading DB in memory{}",
        kind == Loading.Kind.ASYNC ? ", serving the old dataset in the meantime" : "");
    require(executor.call(() -> takeover.beginLoading(link, kind, offer.bytes())));
  }

  private static void require(boolean stillOurs) throws IOException {
    if (!stillOurs) {
      throw new IOException("this server no longer replicates from that master");
    }
  }

  /** The old dataset goes before the new one needs its memory. */
  private void empty() throws IOException, InterruptedException {
    LOG.info("MASTER <-> REPLICA sync: Flushing old data");
    try (IncomingDataset nothing = new IncomingDataset(config, terms.policy())) {
      nothing.handOver();
      require(executor.call(() -> takeover.empty(link, nothing, offer.bytes())));
    }
    emptied = true;
    LOG.info("MASTER <-> REPLICA sync: Loading DB in memory");
  }

  /** Loads an RDB that ends with its channel, and writes it to {@code kept} as it comes. */
  private void load(ReadableByteChannel from, @Nullable WritableByteChannel kept)
      throws IOException {
    long started = System.nanoTime();
    IncomingDataset into = new IncomingDataset(config, terms.policy());
    incoming = into;
    KeyspaceLoader loader =
        new KeyspaceLoader(into.keyspace, KeyspaceLoader.KEEP_EXPIRED)
            .onFunctionLibrary(libraries::add)
            .afterEachKey(() -> KeyLoadDelay.pause(config));
    Measured measured = new Measured(from, kept, into);
    try (measured;
        RdbReader reader =
            new RdbReader(
                measured, into.keyspace.databases(), config.persistence.rdbchecksum.value())) {
      reader.read(loader);
      if (reader.following().hasRemaining() || measured.read(ByteBuffer.allocate(1)) >= 0) {
        throw new RdbFormatException("unexpected bytes after the end of the RDB", reader.offset());
      }
    } catch (RdbFormatException | RuntimeException e) {
      throw new UnloadableCopyException(String.valueOf(e.getMessage()), e);
    } catch (OutOfMemoryError e) {
      room.lacked();
      throw new UnloadableCopyException("there is not enough memory: " + e.getMessage(), e);
    }
    auxFields = loader.aux();
    LOG.info(
        "loaded {} keys from the master in {} ms",
        loader.keysLoaded(),
        (System.nanoTime() - started) / 1_000_000);
  }

  @Override
  public void install() throws IOException, InterruptedException {
    IncomingDataset next = incoming;
    if (next == null) {
      throw new IOException("nothing was received");
    }
    long keys = next.keyspace.size();
    String refusal = emptied ? null : executor.call(() -> lostMaster.refusal(link, keys));
    if (refusal != null) {
      throw new IOException(refusal);
    }
    log.force();
    switching.run(
        link,
        log,
        new DatasetSwitch.Next(
            next,
            libraries,
            offer.offset(),
            RdbAux.selectedDatabase(auxFields),
            ReplicationHistory.ofMaster(offer.id()),
            link.isWithoutDataset()));
    link.fullSynced(auxFields);
    room.sufficed();
  }

  @Override
  public void close() throws IOException {
    executor.submit(() -> takeover.endLoading(link));
    if (incoming != null) {
      // What could not be loaded, or what was served before.
      incoming.close();
    }
    log.close();
  }

  /**
   * Keeps what is read, tells how far the loading is, and ends it when two datasets are more than
   * there is room for.
   */
  private final class Measured implements ReadableByteChannel {
    private final ReadableByteChannel from;
    private final @Nullable WritableByteChannel kept;
    private final IncomingDataset into;
    private long read;
    private long nextLook;

    Measured(ReadableByteChannel from, @Nullable WritableByteChannel kept, IncomingDataset into) {
      this.from = from;
      this.kept = kept;
      this.into = into;
    }

    @Override
    public int read(ByteBuffer buffer) throws IOException {
      int start = buffer.position();
      int n = from.read(buffer);
      if (n > 0) {
        keep(buffer.duplicate().flip().position(start));
        read += n;
        takeover.progressed(read, into.memory.usedBytes());
        if (read >= nextLook && !emptied) {
          nextLook = read + SecondDatasetRoom.LOOK_EVERY_BYTES;
          if (!room.isLeft()) {
            room.lacked();
            throw new IOException(
                "there is not enough memory for two datasets; the next attempt flushes"
                    + " the old data first");
          }
        }
      }
      return n;
    }

    private void keep(ByteBuffer bytes) throws IOException {
      while (kept != null && bytes.hasRemaining()) {
        kept.write(bytes);
      }
    }

    @Override
    public boolean isOpen() {
      return from.isOpen();
    }

    @Override
    public void close() throws IOException {
      from.close();
    }
  }
}
