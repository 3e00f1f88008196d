package dev.millrace.engine.following.sync;

import dev.millrace.aof.base.BaseDraft;
import java.io.IOException;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import org.jspecify.annotations.Nullable;

/**
 * Stores the RDB of a full sync until it is loaded. The stored file then becomes the base snapshot
 * of the next AOF.
 *
 * <p>Owned by: the master link thread.
 */
interface FullSyncStore extends DatasetSwitch.ReplacementAof, AutoCloseable {
  /**
   * Whether this transfer resumes an earlier one, so that the master sends only the rest of the
   * RDB.
   */
  boolean isResumed();

  /** Whether a later connection could resume the transfer from the bytes stored so far. */
  boolean canBeResumed();

  /**
   * The channel that receives a copy of the RDB when it is loaded directly from the socket; null if
   * no copy is kept.
   */
  @Nullable WritableByteChannel draft();

  /**
   * Reads the channel to its end and stores the bytes for later loading. Returns the length of the
   * whole RDB.
   */
  long store(ReadableByteChannel rdb) throws IOException;

  /** Returns a channel that reads the RDB saved by {@link #store}, from the first byte. */
  ReadableByteChannel stored() throws IOException;

  /** Marks the stored RDB as corrupt or unloadable, so that no later connection resumes it. */
  void reject();

  /**
   * Fsyncs the stored RDB after it has been loaded. This runs before the old AOF is stopped, so
   * that little disk work remains for the switch to the new AOF.
   */
  void fsync() throws IOException;

  /** The stored RDB after {@link #fsync}; null if there is no AOF. */
  @Nullable BaseDraft base();

  /**
   * Deletes the stored RDB. The file is kept in two cases: it has become the base snapshot of an
   * AOF, or a later connection can resume its transfer.
   */
  @Override
  void close() throws IOException;
}
