package dev.millrace.engine.following.connection;

import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.net.Machine;
import dev.millrace.engine.net.SocketLayer;
import dev.millrace.engine.replication.absent.ReplicaList;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** The current settings of a {@code MasterLink}. May be read from any thread. */
public interface MasterLinkSettings {
  int timeoutSeconds();

  int listeningPort();

  /** The socket layer for connections to a master: plain TCP or TLS. */
  SocketLayer layer();

  /** The address to connect from; empty for any. */
  String sourceAddress();

  /** The address to announce to the master; empty for none. */
  String announcedAddress();

  /** This server's address in a {@link ReplicaList}. */
  default ReplicaOf ownAddress() {
    return ReplicaList.ownAddress(announcedAddress(), listeningPort());
  }

  /** Whether a full sync may use a separate connection for the RDB, in parallel with the stream. */
  boolean rdbChannel();

  /** Whether zstd is offered to the master. */
  boolean compresses();

  /** Whether to request only the replication stream, without the initial RDB. */
  boolean syncLess();

  /** Whether {@code repl-apply-delay} is set. */
  boolean isDelayed();

  /** The maximum number of stream bytes to buffer while the RDB is loading. */
  long streamAheadBytesMax();

  /** The directory in which the stream is buffered while the RDB is loading; null for memory. */
  @Nullable Path directory();

  String user();

  byte[] password();

  /** The delay before reconnecting, in milliseconds. */
  long retryMillis();

  /**
   * Whether replication is synchronous. If so, this replica reports every fsync immediately,
   * because the master's commits wait for it.
   */
  boolean isSynchronous();

  /** The name that identifies this replica's acknowledgements to the master; empty for none. */
  String nodeName();

  /** Verifies the master before each sync. */
  default MasterCheck masterCheck() {
    return MasterCheck.NONE;
  }

  /** The clocks, threads and sockets that the link uses. */
  default Machine machine() {
    return Machine.SYSTEM;
  }
}
