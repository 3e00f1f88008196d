package dev.millrace.engine.replication.attached;

import dev.millrace.aof.transfer.LinkCompression;
import dev.millrace.aof.zstd.FrameEncoder;
import dev.millrace.backlog.BacklogReader;
import dev.millrace.backlog.BlockSlice;
import dev.millrace.backlog.Check;
import dev.millrace.backlog.SendLoop;
import dev.millrace.engine.net.Connection;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Queues blocks of the backlog on a replica's connection. Nothing is copied per replica, and at
 * most one window is queued (law L7). On a compressed link the connection queues frames from a
 * {@link FrameRing} instead.
 *
 * <p>Owned by: the thread that runs the {@link SendLoop}'s pass; the event loop opens the window.
 */
final class BacklogPass implements SendLoop.Pass<BacklogReader> {
  private static final int SLICE_BYTES_MAX = FrameEncoder.PLAIN_BYTES_MAX;

  private enum Window {
    OPEN,
    /** Nothing more is queued until half of the window is free. */
    FULL
  }

  private final ReplicaSender sender;
  private final Connection connection;
  private final @Nullable LinkCompression compression;
  private final ReplicaFeeds feeds;
  private volatile Window window = Window.OPEN;
  private @Nullable FrameRing frames;

  BacklogPass(
      ReplicaSender sender,
      Connection connection,
      @Nullable LinkCompression compression,
      ReplicaFeeds feeds) {
    this.sender = sender;
    this.connection = connection;
    this.compression = compression;
    this.feeds = feeds;
  }

  @Override
  public void send(BacklogReader from) {
    try {
      fillWindow(from);
    } catch (RuntimeException | AssertionError defect) {
      sender.failByDefect(defect);
    }
  }

  private void fillWindow(BacklogReader from) {
    long start = from.offset();
    Check.that(
        start == sender.sentOffset(),
        "the stream was sent up to offset %d, but would continue at %d",
        sender.sentOffset(),
        start);
    long end = sender.sendLimit(feeds.feeder().limit());
    boolean reachedEnd = false;
    while (window == Window.OPEN && connection.isBelow(feeds.windowBytes())) {
      long maxBytes = Math.min(SLICE_BYTES_MAX, end - from.offset());
      BlockSlice slice = maxBytes <= 0 ? null : from.next((int) maxBytes);
      if (slice == null) {
        reachedEnd = !from.fellBehind();
        break;
      }
      if (!queue(slice)) {
        return;
      }
    }
    long sent = from.offset();
    sender.progressed(sent);
    if (reachedEnd) {
      sender.loop().reachedEnd();
    }
    if (sent > start) {
      connection.flush(() -> sender.handed(sent));
    }
    if (sender.isFinalOffset(sent)) {
      connection.flush(connection::close);
      sender.close();
    } else if (from.fellBehind()) {
      sender.fellBehind();
    } else if (!reachedEnd && window == Window.OPEN && connection.isOpen()) {
      // Wait only if the connection is open. A closed connection calls back at once, which would
      // loop forever.
      window = Window.FULL;
      connection.flush(this::windowOffered);
    }
  }

  /** On an error, disconnects the replica and returns false. */
  private boolean queue(BlockSlice slice) {
    feeds.counters().sentFromBacklog(slice.lengthBytes());
    if (compression == null) {
      feeds.counters().wrote(slice.lengthBytes());
      connection.enqueue(slice.buffer(), slice::release);
      return true;
    }
    try (slice) {
      if (frames == null) {
        frames = new FrameRing(connection, compression);
      }
      feeds.counters().wrote(frames.write(slice.buffer()));
      return true;
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      sender.fail("cannot compress the replication stream: " + e.getMessage());
      sender.close();
      return false;
    }
  }

  /** A burst can fill the window too, so only what the socket leaves shows a slow replica. */
  private void windowOffered() {
    if (!connection.isBelow(feeds.windowBytes() / 2)) {
      sender.loop().socketIsFull();
      feeds.feeder().handed();
      sender.loop().wake();
    }
    connection.whenBelow(feeds.windowBytes() / 2, this::openWindow);
  }

  private void openWindow() {
    window = Window.OPEN;
    sender.loop().wake();
  }

  @Override
  public void release(BacklogReader from) {
    from.close();
    if (frames != null) {
      frames.close();
      frames = null;
    }
  }
}
