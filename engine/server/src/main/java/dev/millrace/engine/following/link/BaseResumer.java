package dev.millrace.engine.following.link;

import dev.millrace.aof.resync.BasePart;
import dev.millrace.backlog.ReplicationId;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** What a follower offers that keeps a partial base between connections. Link's thread. */
public interface BaseResumer {
  /** What it holds of a base; null for nothing. */
  @Nullable BasePart heldPart() throws InterruptedException;

  /**
   * The master sends a base from a position on: its beginning, or the end of the held part.
   *
   * @param id under which the stream goes on, which need not be the ID in the base's identity
   */
  MasterLink.Copy copy(MasterLink link, ReplicationId id, BasePart start)
      throws IOException, InterruptedException;
}
