package dev.millrace.engine.following.sync;

import dev.millrace.aof.resync.BasePart;
import dev.millrace.aof.resync.BaseTrailer;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.following.link.MasterHistory;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.persistence.files.DiskUse;
import dev.millrace.engine.persistence.stream.CurrentAof;
import dev.millrace.engine.pipeline.ExecutorCalls;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Starts a full sync whenever a master announces one.
 *
 * <p>Owned by: the master link thread.
 */
public final class FullSyncStarter {
  private final Config config;
  private final ExecutorCalls executor;
  private final LiveDataset liveDataset;
  private final Keyspace keyspace;
  private final CurrentAof aof;
  private final DatasetSwitch datasetSwitch;
  private final BaseInstalls installs;
  private final PartialBaseKeeper partialBase;

  private final SecondDatasetRoom room;

  /**
   * Creates the starter.
   *
   * @param datasetSwitch installs a received dataset
   */
  public FullSyncStarter(
      Config config,
      ExecutorCalls executor,
      LiveDataset liveDataset,
      Keyspace keyspace,
      CurrentAof aof,
      DatasetSwitch datasetSwitch,
      BaseInstalls installs,
      PartialBaseKeeper partialBase,
      SecondDatasetRoom room) {
    this.config = config;
    this.executor = executor;
    this.liveDataset = liveDataset;
    this.keyspace = keyspace;
    this.aof = aof;
    this.datasetSwitch = datasetSwitch;
    this.installs = installs;
    this.partialBase = partialBase;
    this.room = room;
  }

  /**
   * Prepares to receive a full sync that cannot be resumed after a disconnect. The live dataset is
   * not affected yet.
   */
  public MasterLink.Copy begin(FullSyncOffer offer) throws IOException, InterruptedException {
    discardPartialBase(offer.link());
    return begin(offer, executor.call(() -> terms(offer)), null);
  }

  /**
   * Starts a resumable full sync.
   *
   * @param start says which base snapshot the master is sending, and from which byte
   */
  public MasterLink.Copy begin(
      MasterLink link, MasterHistory master, BasePart start, BaseTrailer trailer)
      throws IOException, InterruptedException {
    FullSyncOffer offer = FullSyncOffer.of(link, master, start.base());
    FullSyncConditions terms = executor.call(() -> terms(offer));
    return begin(offer, terms, partialBase.acquire(link, start, trailer, terms.log()));
  }

  private MasterLink.Copy begin(
      FullSyncOffer offer, FullSyncConditions terms, @Nullable FullSyncStore resumable)
      throws IOException {
    FullSyncStore log =
        resumable != null
            ? resumable
            : new OneShotBaseStore(
                terms.log(), offer.offset(), () -> bufferDirectory(offer, terms));
    BaseInstall install = installs.of(executor, offer, log);
    return new FullSync(
        config, executor, liveDataset, offer, terms, room, log, datasetSwitch, install);
  }

  /**
   * Where an RDB that is not loaded from the socket waits; null for memory. Without persistence, it
   * goes to disk only where Redis would put it there. The default of Redis is {@code disabled}, and
   * a large RDB comes here with {@code swapdb} only when memory is short.
   */
  private @Nullable Path bufferDirectory(FullSyncOffer offer, FullSyncConditions terms) {
    boolean wantsFile =
        switch (terms.mode()) {
          case DISABLED -> true;
          case ON_EMPTY_DB -> terms.keys() > 0;
          case SWAPDB ->
              !config.replication.replDisklessLoad.isExplicit() && !offer.isSmall(config);
        };
    return wantsFile
        ? config.persistence.directory()
        : DiskUse.scratchDirectory(config.persistence);
  }

  public @Nullable BasePart receivedPart() throws InterruptedException {
    return partialBase.receivedPart();
  }

  /**
   * Deletes any partially received base snapshot, because this link's master will not send the
   * rest.
   */
  public void discardPartialBase(MasterLink link) throws InterruptedException {
    partialBase.discardFor(link);
  }

  private FullSyncConditions terms(FullSyncOffer offer) {
    return new FullSyncConditions(
        config.replication.replDisklessLoad.value(),
        keyspace.size(),
        keyspace.evictionPolicy(),
        liveDataset.belongsToHistory(offer.id()),
        aof.current());
  }
}
