package dev.millrace.engine.replication;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.UnitPlaces;
import dev.millrace.backlog.Backlog;
import dev.millrace.backlog.BacklogReader;
import dev.millrace.engine.persistence.DiskLog;
import dev.millrace.engine.pipeline.RequestRing;
import dev.millrace.engine.recovery.UnitScanner;
import dev.millrace.engine.replication.transfer.TransferThreads;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whether a command begins where a replica asks to go on. Replicas since Redis 4.0 stand between
 * two commands of their master: one that asks from within one of ours has another stream, whatever
 * its ID says (L5).
 *
 * <p>Owned by: executor thread; the log is read by a thread of its own.
 */
final class CommandPlaces {
  private static final Logger LOG = LoggerFactory.getLogger(CommandPlaces.class);
  private static final int LINE_END_BYTES = 2;

  private final Backlog backlog;
  private final TransferThreads threads;
  private final RequestRing ring;

  CommandPlaces(Backlog backlog, TransferThreads threads, RequestRing ring) {
    this.backlog = backlog;
    this.threads = threads;
    this.ring = ring;
  }

  /**
   * Checks the offset from which a replica asks to continue. One that is not held passes: the
   * resync policy refuses it.
   *
   * @param isBetween called on the executor; at once, unless only the AOF has the offset
   */
  void check(long offset, DiskLog log, Consumer<Boolean> isBetween) {
    SegmentedLog open = log.isRunning() ? log.require() : null;
    if (backlog.held().serves(offset)) {
      isBetween.accept(isInMemory(offset));
    } else if (open != null && open.held().serves(offset)) {
      threads.look(() -> {
        boolean found = isInLog(open, offset);
        ring.submit(() -> isBetween.accept(found));
      });
    } else {
      isBetween.accept(true);
    }
  }

  /**
   * Looks at the bytes around the offset: a line ends, and a command begins. A place within a
   * transaction passes; to tell it, all of the stream before would have to be read here.
   */
  private boolean isInMemory(long offset) {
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

  private static boolean isInLog(SegmentedLog log, long offset) {
    try {
      // So that the decision promises no segment that is missing.
      log.checks().checkFrom(offset);
      return offset < log.held().start() || UnitPlaces.isBetween(log, new UnitScanner(), offset);
    } catch (IOException | RuntimeException e) {
      // Whoever sends from there meets the same, and says so.
      LOG.debug("cannot read the AOF up to offset {}", offset, e);
      return true;
    }
  }
}
