package dev.millrace.engine.net;

import dev.millrace.aof.transfer.ReplicaSocket;
import dev.millrace.backlog.SystemCall;
import dev.millrace.engine.memory.Region;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Exclusive write access to a connection's socket, for a thread that sends files to a replica. It
 * provides a duplicate descriptor for {@code sendfile}, except with NIO or TLS. {@link #writeFile}
 * works with every transport.
 *
 * <p>A write returns once the event loop has offered it to the socket, which never waits for the
 * peer. The loop's share of the work, such as encryption, thus belongs to the transfer's turn, and
 * the loop has work from only as many transfers as have a turn.
 *
 * <p>Owned by: the transfer, on one thread at a time.
 */
public final class TakenSocket implements ReplicaSocket {
  private static final SystemCall CLOSE = SystemCall.returningInt("close");

  private final Connection connection;
  private final OptionalInt descriptor;
  private @Nullable Region copy;
  private CompletableFuture<Long> lastWrite = CompletableFuture.completedFuture(0L);
  private boolean closed;

  TakenSocket(Connection connection, OptionalInt descriptor) {
    this.connection = connection;
    this.descriptor = descriptor;
  }

  /** The connection that owns the socket. */
  public Connection connection() {
    return connection;
  }

  @Override
  public long bytesSent() {
    return connection.bytesSent();
  }

  @Override
  public boolean hasDescriptor() {
    return descriptor.isPresent();
  }

  @Override
  public int descriptor() {
    return descriptor.orElseThrow();
  }

  @Override
  public CompletableFuture<Long> writeFile(FileChannel file, long position, long bytes)
      throws IOException {
    ByteBuffer buffer = buffer().limit((int) Math.min(bytes, COPY_BYTES));
    while (buffer.hasRemaining()) {
      if (file.read(buffer, position + buffer.position()) < 0) {
        throw new EOFException("the file is shorter than " + (position + bytes) + " bytes");
      }
    }
    return write(buffer.flip());
  }

  @Override
  public CompletableFuture<Long> writeBytes(ByteBuffer bytes) {
    return write(buffer().put(bytes).flip());
  }

  private ByteBuffer buffer() {
    if (!lastWrite.isDone()) {
      throw new IllegalStateException("the previous write has not completed");
    }
    if (copy == null) {
      copy = new Region(COPY_BYTES);
    }
    return copy.view();
  }

  private CompletableFuture<Long> write(ByteBuffer buffer) {
    CompletableFuture<Long> done = new CompletableFuture<>();
    long bytes = buffer.remaining();
    CompletableFuture<Void> offered = new CompletableFuture<>();
    lastWrite = done;
    connection.enqueue(
        buffer,
        () -> {
          if (connection.isOpen()) {
            done.complete(bytes);
          } else {
            done.completeExceptionally(new ClosedChannelException());
          }
          // An event loop that has stopped releases the buffer, but runs no other action.
          offered.complete(null);
        });
    connection.flush(() -> offered.complete(null));
    offered.join();
    return done;
  }

  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    descriptor.ifPresent(CLOSE::call);
    Region used = copy;
    if (used != null) {
      var _ = lastWrite.whenComplete((_, _) -> used.close());
    }
  }
}
