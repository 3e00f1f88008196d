package dev.millrace.aof.transfer;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.concurrent.CompletableFuture;

/**
 * A connection's socket, while a transfer has exclusive write access to it.
 *
 * <p>Owned by: the transfer, on one thread at a time.
 */
public interface ReplicaSocket extends AutoCloseable {
  /** The maximum size of one write. */
  int COPY_BYTES = 128 * 1024;

  /** Whether {@code sendfile} can write to the socket directly, which it cannot under TLS. */
  boolean hasDescriptor();

  /** The descriptor: non-blocking, and open until {@link #close} even if the peer is gone. */
  int descriptor();

  /**
   * Reads part of a file on the calling thread, and sends it. The previous write must have
   * completed.
   *
   * @return a future for the number of bytes written to the socket; fails if the connection closes
   * @throws java.io.EOFException if the file ends within the range
   */
  CompletableFuture<Long> writeFile(FileChannel file, long position, long bytes) throws IOException;

  /** Like {@link #writeFile}, but copies up to {@link #COPY_BYTES} from a buffer. */
  CompletableFuture<Long> writeBytes(ByteBuffer bytes);

  /** The bytes that such writes have sent so far. It also grows during an unfinished write. */
  long bytesSent();

  /** Gives the socket back to its connection. A second call does nothing. */
  @Override
  void close();
}
