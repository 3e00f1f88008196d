package dev.millrace.engine.following;

import java.io.IOException;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import org.jspecify.annotations.Nullable;

/**
 * Where the RDB of a full sync is kept until it is loaded, and from where it becomes the base of
 * the next AOF.
 *
 * <p>Owned by: the link's thread.
 */
interface CopyStore extends DatasetSwitch.NextLog, AutoCloseable {
  /** Whether it holds the beginning already, so that the connection brings only the rest. */
  boolean isResumed();

  /** Whether the next connection can continue what it holds now. */
  boolean canBeResumed();

  /** Takes the dataset while it is loaded as it comes; null if it is not kept. */
  @Nullable WritableByteChannel draft();

  /** Keeps all that the channel has, to be loaded later; returns the length of the whole RDB. */
  long store(ReadableByteChannel rdb) throws IOException;

  /** What {@link #store} has kept, from its beginning. */
  ReadableByteChannel stored() throws IOException;

  /** The RDB is corrupt or cannot be loaded, so no later connection may build on it. */
  void reject();

  /** The dataset is loaded: brings most of it to disk while the journal is still at work. */
  void force() throws IOException;

  /** Deletes what neither became an AOF nor can be resumed. */
  @Override
  void close() throws IOException;
}
