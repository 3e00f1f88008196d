package dev.millrace.engine.replication.resync;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.core.Pin;
import dev.millrace.aof.read.BoundaryScan;
import dev.millrace.aof.transfer.TransferThreads;
import dev.millrace.backlog.Backlog;
import dev.millrace.backlog.BacklogReader;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.persistence.stream.CurrentAof;
import dev.millrace.engine.pipeline.RequestRing;
import dev.millrace.engine.recovery.stream.UnitScanner;
import dev.millrace.engine.replication.attached.Keepalive;
import dev.millrace.engine.replication.attached.Replica;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that a PSYNC offset is on a command boundary. Since Redis 4.0, replicas request only such
 * offsets. An offset inside a command therefore means that the replica has a different stream, even
 * if its replication ID matches (law L5).
 *
 * <p>An offset that is only in the AOF is checked by reading its segment from the nearest known
 * boundary. The server remembers one about every 4 MB that it writes and every 1 MB that it checks,
 * until it restarts; at worst it reads from the segment's start.
 *
 * <p>Checks that read the AOF take turns on one thread. Meanwhile their replicas get keepalives,
 * and the check of a connection that closes is dropped.
 *
 * <p>Owned by: executor thread; the AOF is read on another thread.
 */
final class CommandBoundaries {
  private static final Logger LOG = LoggerFactory.getLogger(CommandBoundaries.class);
  private static final int LINE_END_BYTES = 2;

  private final Backlog backlog;
  private final TransferThreads threads;
  private final RequestRing ring;
  private final Map<Replica, Keepalive> waiting = new LinkedHashMap<>();

  CommandBoundaries(Backlog backlog, TransferThreads threads, RequestRing ring) {
    this.backlog = backlog;
    this.threads = threads;
    this.ring = ring;
  }

  /**
   * Checks that a PSYNC offset is on a command boundary. If neither the backlog nor the AOF holds
   * the offset, the check passes, and {@link ResyncPolicy} rejects the offset later.
   *
   * @param onResult called with the result on the executor thread. The call is synchronous unless
   *     the AOF has to be read. In that case there is no call if the connection closes first.
   */
  void check(
      Replica replica,
      Connection connection,
      long offset,
      CurrentAof aof,
      Consumer<Boolean> onResult) {
    SegmentedLog open = aof.isRunning() ? aof.require() : null;
    if (backlog.held().serves(offset)) {
      onResult.accept(isBoundaryInBacklog(offset));
    } else if (open != null && open.held().serves(offset)) {
      Keepalive keepalive = new Keepalive(connection);
      // In a dual-channel sync, Valkey takes a newline for the reply, and crashes on the real one.
      if (replica.channel() == null) {
        keepalive.start();
      }
      waiting.put(replica, keepalive);
      threads.runShortTask(() -> {
        boolean found = isOpen(connection) && isBoundaryInLog(open, offset, connection);
        ring.submit(() -> {
          waiting.remove(replica);
          if (isOpen(connection)) {
            onResult.accept(found);
          }
        });
      });
    } else {
      onResult.accept(true);
    }
  }

  /** Whether the AOF is being read for this replica's PSYNC, or will be. */
  boolean isWaiting(Replica replica) {
    return waiting.containsKey(replica);
  }

  /** Called once a second. */
  void sendKeepalives() {
    waiting.values().forEach(Keepalive::send);
  }

  /** Disconnects the waiting replicas. That ends their checks, which pin the AOF. */
  void closeAll() {
    List.copyOf(waiting.keySet()).forEach(ReplicaLinks::close);
  }

  private static boolean isOpen(Connection connection) {
    return connection.isOpen() && !connection.isClosing();
  }

  /**
   * Whether a command seems to start at this offset of the backlog: the byte there is {@code *},
   * and CRLF precedes it. Does not check whether the offset is inside a transaction, because that
   * would require reading the whole stream up to the offset.
   */
  private boolean isBoundaryInBacklog(long offset) {
    long from = Math.max(backlog.held().start(), offset - LINE_END_BYTES);
    try (BacklogReader reader = backlog.openReader(from)) {
      for (long at = from; reader != null && at <= offset; at++) {
        ByteBuffer next = reader.peek(1, Long.MAX_VALUE);
        if (next == null) {
          break;
        }
        int wanted = at == offset ? '*' : at == offset - 1 ? '\n' : '\r';
        if (next.get(next.position()) != wanted) {
          return false;
        }
        reader.advance(1);
      }
    }
    return true;
  }

  /** The result means nothing if the connection has closed. */
  private static boolean isBoundaryInLog(SegmentedLog log, long offset, Connection connection) {
    try {
      // Detect missing segments before the resync decision relies on them.
      log.checks().checkFrom(offset);
      try (Pin pin = log.pin(offset)) {
        return pin == null
            || offset < log.held().start()
            || scanTo(offset, log, connection) == offset;
      }
    } catch (IOException | RuntimeException e) {
      // The offset cannot be checked, so assume that it is valid. The transfer to the replica will
      // hit the same read error, and will report it.
      LOG.debug("cannot read the AOF up to offset {}", offset, e);
      return true;
    }
  }

  private static long scanTo(long offset, SegmentedLog log, Connection connection)
      throws IOException {
    try (BoundaryScan scan = log.scanForBoundary(new UnitScanner(), offset)) {
      while (!scan.isDone() && isOpen(connection)) {
        scan.advance();
      }
      return scan.boundary();
    }
  }
}
