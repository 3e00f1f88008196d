package dev.millrace.engine.changes;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.core.SegmentInfo;
import dev.millrace.aof.read.SegmentPiece;
import dev.millrace.aof.read.SegmentSource;
import dev.millrace.backlog.OffsetRange;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.CopyMarks;
import dev.millrace.engine.command.MigrationLabel;
import dev.millrace.engine.following.stream.StreamDecoder;
import dev.millrace.engine.memory.KeyHashing;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.protocol.KnownCommand;
import dev.millrace.engine.protocol.Request;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Reads changes from the AOF, starting at any offset. A change is a command that modifies keys,
 * together with its database.
 *
 * <p>Caches at most {@value #SEEK_POINTS_MAX} seek positions (law L7).
 *
 * <p>Owned by: the thread {@code changes}.
 */
final class ChangeLog implements AutoCloseable {
  /** The database number of a change whose preceding SELECT is no longer in the AOF. */
  static final int NO_SELECT = -1;

  static final long NO_TRANSACTION = -1;

  /**
   * Means that the selected database is not known yet, because the AOF has not been searched for
   * the preceding SELECT.
   */
  private static final int UNKNOWN = -2;

  private static final int SEEK_POINTS_MAX = 4096;
  private static final int CHUNK_BYTES = 32 << 10;

  /** Commands that modify no key and are omitted from the change stream. */
  private static final List<String> OMITTED =
      List.of("multi", "exec", "select", "ping", "replconf", "publish", "spublish");

  /** A callback that receives changes. */
  @FunctionalInterface
  interface Target {
    /**
     * Called once per change.
     *
     * @param offset where the change starts in the replication stream
     * @param database the database that was changed. On a replica this is {@link #NO_SELECT} if the
     *     preceding SELECT is not in the AOF.
     * @param transaction the start offset of the enclosing transaction, or {@link #NO_TRANSACTION}
     * @param migration null unless a slot migration made the change
     */
    void change(
        long offset,
        int database,
        long transaction,
        @Nullable MigrationLabel migration,
        Request request)
        throws IOException;
  }

  /** The parser's state at one AOF offset, cached so that reading can resume there. */
  private record SeekPoint(int database, long transaction, @Nullable MigrationLabel migration) {
    /** Creates the parser state for the start of a segment, where no transaction is ever open. */
    SeekPoint(int database) {
      this(database, NO_TRANSACTION, null);
    }
  }

  private final SegmentedLog log;
  private final CommandTable commands;
  private final StreamDecoder decoder;
  private final KnownCommand multi;
  private final KnownCommand exec;
  private final KnownCommand select;
  private final KnownCommand ping;
  private final KnownCommand restoreAsking;
  private final Set<KnownCommand> omitted = new HashSet<>();
  private final NavigableMap<Long, SeekPoint> seekPoints;

  /** The keys of {@link #seekPoints}, oldest entry first. */
  private final Queue<Long> seekPointsByAge;

  private final Region memory = new Region(CHUNK_BYTES);
  private final ByteBuffer chunk = Memory.view(memory.address(), CHUNK_BYTES);

  private @Nullable SegmentSource source;
  private long next;
  private long fed;
  private int database;
  private long transaction;
  private @Nullable MigrationLabel migration;

  /** Reads {@code log}, resolving commands in {@code commands}. */
  ChangeLog(SegmentedLog log, CommandTable commands) {
    this(log, commands, new TreeMap<>(), new ArrayDeque<>());
  }

  /** Creates a second cursor over the same AOF that shares the cached seek positions. */
  ChangeLog(ChangeLog other) {
    this(other.log, other.commands, other.seekPoints, other.seekPointsByAge);
  }

  private ChangeLog(
      SegmentedLog log,
      CommandTable commands,
      NavigableMap<Long, SeekPoint> seekPoints,
      Queue<Long> seekPointsByAge) {
    this.seekPoints = seekPoints;
    this.seekPointsByAge = seekPointsByAge;
    this.log = log;
    this.commands = commands;
    decoder = new StreamDecoder(commands);
    multi = named("multi");
    exec = named("exec");
    select = named("select");
    ping = named("ping");
    restoreAsking = named("restore-asking");
    OMITTED.forEach(name -> omitted.add(named(name)));
  }

  private KnownCommand named(String name) {
    KnownCommand command = commands.find(name);
    if (command == null) {
      throw new IllegalStateException("no command " + name);
    }
    return command;
  }

  /** The replication offset of the next command to read. */
  long next() {
    return next;
  }

  /** Seeks to the nearest cached position or segment start at or before {@code offset}. */
  void seek(long offset) throws IOException {
    List<SegmentInfo> segments = log.segments();
    int index = segments.size() - 1;
    while (index > 0 && segments.get(index).range().start() > offset) {
      index--;
    }
    long start = segments.get(index).range().start();
    Map.Entry<Long, SeekPoint> known = seekPoints.floorEntry(offset);
    if (known == null || known.getKey() < start) {
      begin(start, new SeekPoint(start == 0 ? 0 : UNKNOWN));
    } else {
      begin(known.getKey(), known.getValue());
    }
  }

  /** Call when the AOF has grown backwards, because it may now hold a SELECT that was missing. */
  void forgetSeekPoints() {
    seekPoints.clear();
    seekPointsByAge.clear();
  }

  private void begin(long at, SeekPoint point) throws IOException {
    pause();
    decoder.restart();
    next = at;
    fed = at;
    database = point.database();
    transaction = point.transaction();
    migration = point.migration();
  }

  /**
   * Reads the next chunk and passes its complete changes to {@code target}.
   *
   * @param end the offset to stop at
   * @return false if everything before {@code end} was already read
   */
  boolean read(long end, Target target) throws IOException {
    SegmentSource open = source == null ? log.openTransfer(fed) : source;
    if (open == null) {
      throw new IOException("the AOF no longer contains offset " + fed);
    }
    source = open;
    if (end <= fed) {
      return false;
    }
    SegmentPiece piece;
    do {
      // The source briefly returns null while the AOF switches to a new segment, so retry.
      piece = open.next(Math.min(CHUNK_BYTES, end - fed));
    } while (piece == null);
    int length = (int) piece.bytes();
    chunk.clear().limit(length);
    if (!piece.file().readFully(chunk, piece.filePosition())) {
      throw new IOException("unexpected end of an AOF segment");
    }
    open.advance(length);
    fed += length;
    decoder.decode(memory.address(), length, request -> take(request, target));
    if (seekPoints.put(next, new SeekPoint(database, transaction, migration)) == null) {
      seekPointsByAge.add(next);
    }
    if (seekPoints.size() > SEEK_POINTS_MAX) {
      seekPoints.remove(seekPointsByAge.remove());
    }
    return true;
  }

  /** The offset of the first change within {@code [from, end)}; -1 if there is none. */
  long firstChange(long from, long end) throws IOException {
    LongSummaryStatistics found = scan(from, end, 1);
    return found.getCount() == 0 ? -1 : found.getMin();
  }

  /** The number of changes within {@code [from, end)}. */
  long count(long from, long end) throws IOException {
    return scan(from, end, Long.MAX_VALUE).getCount();
  }

  private LongSummaryStatistics scan(long from, long end, long limit) throws IOException {
    LongSummaryStatistics found = new LongSummaryStatistics();
    Target collect =
        (offset, _, _, _, _) -> {
          if (offset >= from) {
            found.accept(offset);
          }
        };
    try {
      seek(from);
      boolean more = true;
      while (more && found.getCount() < limit) {
        more = read(end, collect);
      }
    } finally {
      pause();
    }
    return found;
  }

  private void take(Request request, Target target) throws IOException {
    long offset = next;
    next += request.wireLength();
    KnownCommand command = request.command();
    if (select.equals(command)) {
      database = Integer.parseInt(request.text(1));
    } else if (multi.equals(command)) {
      transaction = offset;
    } else if (exec.equals(command)) {
      transaction = NO_TRANSACTION;
      migration = null;
    } else if (ping.equals(command) && transaction != NO_TRANSACTION && migration == null) {
      takeLabel(request);
    } else if (restoreAsking.equals(command) && transaction != NO_TRANSACTION && isInCluster()) {
      // The expiries of a migrated hash's fields follow in the same transaction.
      migration = MigrationLabel.IN;
    }
    if (!omitted.contains(command)
        && !isClusterMessage(request)
        && !CopyMarks.areChangedBy(request)) {
      if (database == UNKNOWN) {
        database = selectedBefore(offset);
      }
      target.change(offset, database, transaction, migration, request);
    }
  }

  /** Whether this is a stock master's message about nodes or slots, which changes no key. */
  private static boolean isClusterMessage(Request request) {
    return request.command() instanceof Command command
        && command.name().equals("cluster")
        && !command.resolveSubcommand(request).fullName().equals("cluster|flushslot");
  }

  private boolean isInCluster() {
    return !commands.hashing().equals(KeyHashing.PLAIN);
  }

  private void takeLabel(Request request) {
    migration = MigrationLabel.of(request);
    if (migration != null && !migration.isTransaction(request)) {
      // This MULTI/EXEC is not a client's transaction. It only ties a slot migration's writes to
      // the PING that labels them, so do not report it to consumers.
      transaction = NO_TRANSACTION;
    }
  }

  /**
   * Finds the selected database by searching earlier segments for the last SELECT. Needed on a
   * replica, whose segments may not start with SELECT because it stores the master's stream
   * verbatim.
   */
  private int selectedBefore(long offset) throws IOException {
    try (ChangeLog earlier = new ChangeLog(log, commands)) {
      for (SegmentInfo segment : log.segments().reversed()) {
        OffsetRange range = segment.range();
        if (range.end() <= offset) {
          int found = earlier.selectedLast(range);
          if (found != NO_SELECT) {
            return found;
          }
        }
      }
    }
    return NO_SELECT;
  }

  private int selectedLast(OffsetRange range) throws IOException {
    begin(range.start(), new SeekPoint(range.start() == 0 ? 0 : NO_SELECT));
    boolean more = true;
    while (more) {
      more = read(range.end(), (offset, _, _, _, _) -> {});
    }
    return database;
  }

  /** Closes the current AOF segment until the next {@link #read}. */
  void pause() throws IOException {
    if (source != null) {
      source.close();
      source = null;
    }
  }

  @Override
  public void close() throws IOException {
    pause();
    decoder.close();
    memory.close();
  }
}
