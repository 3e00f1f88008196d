package dev.millrace.engine.following.link;

import dev.millrace.aof.resync.BasePart;
import dev.millrace.aof.resync.BaseTrailer;
import dev.millrace.backlog.ReplicationId;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Callbacks that let a master link resume an interrupted full sync from a partially received base
 * snapshot. Called on the master link thread.
 */
public interface BaseResumer {
  /** Describes the partially received base snapshot, or returns null if there is none. */
  @Nullable BasePart receivedPart() throws InterruptedException;

  /**
   * Starts receiving a base snapshot, either from its first byte or from where an earlier transfer
   * stopped.
   *
   * @param id the master's current replication ID, which we use after the sync. It may differ from
   *     the ID of the earlier transfer
   * @param trailer knows the length and checksum of the base once all of it has been read
   */
  MasterLink.Copy beginFullSync(
      MasterLink link, ReplicationId id, BasePart start, BaseTrailer trailer)
      throws IOException, InterruptedException;
}
