package dev.millrace.engine.pipeline;

import dev.millrace.aof.append.JournalControl;
import dev.millrace.aof.core.StockBarrier;
import dev.millrace.aof.integrity.CommandChecksum;
import dev.millrace.backlog.Backlog;
import dev.millrace.backlog.Check;
import dev.millrace.backlog.StreamRing;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.memory.Longs;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.function.LongConsumer;

/**
 * The only writer of the replication stream. Inserts SELECT when the database changes, and decides
 * where AOF segments end. Publishes the end offset to the threads that write the AOF and feed the
 * replicas.
 *
 * <p>Segments and replicas get exactly the bytes appended here (law L1). A segment ends between
 * commands, never inside MULTI/EXEC.
 *
 * <p>On a master, each segment begins with SELECT. A replica cannot insert that SELECT, because it
 * stores the master's bytes verbatim. Its base snapshot records the selected database instead.
 *
 * <p>Owned by: executor thread.
 */
public final class ReplicationStream implements Effects.Sink, AutoCloseable {
  private static final int NO_DATABASE = -1;
  private static final int CONSTANT_BYTES = 64;
  private static final byte[] PING = "*1\r\n$4\r\nPING\r\n".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] LINE_END = {'\r', '\n'};
  private static final byte[] GETACK =
      "*3\r\n$8\r\nREPLCONF\r\n$6\r\nGETACK\r\n$1\r\n*\r\n".getBytes(StandardCharsets.US_ASCII);

  private final Backlog backlog;
  private final StreamRing<JournalControl> ring;
  private final Region constants;
  private final int[] selectLength;
  private final CommandChecksumBuilder checksums = new CommandChecksumBuilder();
  private final byte[] head = new byte[CommandChecksum.BYTES];
  private LongConsumer onMisread = segment -> {};
  private int selected = NO_DATABASE;
  private long segmentStart;
  private long segmentBytes;
  private JournalControl lastRoll = JournalControl.ROLL;
  private long announced;
  private long restarts;
  private long restartOffset;
  private boolean following;

  // The database selected at the end of the stream. The field 'selected' is sometimes cleared to
  // force a new SELECT, but this field keeps its value.
  private int databaseAtEnd;

  // The offset range of the latest uninterrupted run of PINGs and GETACKs.
  private long neutralStart;
  private long neutralEnd = -1;
  private long writesEnd;

  /**
   * Creates a stream that continues at {@code backlog}'s offset.
   *
   * @param segmentBytes the size at which a segment is rolled; 0 for never
   */
  public ReplicationStream(
      Backlog backlog, StreamRing<JournalControl> ring, int databases, long segmentBytes) {
    this.backlog = backlog;
    this.ring = ring;
    this.segmentBytes = segmentBytes;
    this.segmentStart = backlog.appendedOffset();
    this.announced = segmentStart;
    this.writesEnd = segmentStart;
    this.constants = new Region((long) databases * CONSTANT_BYTES);
    this.selectLength = new int[databases];
    for (int i = 0; i < databases; i++) {
      String number = Integer.toString(i);
      byte[] select =
          ("*2\r\n$6\r\nSELECT\r\n$" + number.length() + "\r\n" + number + "\r\n")
              .getBytes(StandardCharsets.US_ASCII);
      selectLength[i] = select.length;
      Memory.put(constant(i), select, 0, select.length);
    }
  }

  private long constant(int index) {
    return constants.address() + (long) index * CONSTANT_BYTES;
  }

  /** Bytes appended since the stream began: the replication offset. */
  public long offset() {
    return backlog.appendedOffset();
  }

  /** Whether more may be appended now. False while the journal thread is too far behind. */
  public boolean hasRoom() {
    return backlog.hasRoom(1) && hasControlRoom();
  }

  /** Whether the stream ring has room for a {@link #control} event. */
  public boolean hasControlRoom() {
    return ring.hasRoom();
  }

  /** Sets replica mode, in which only {@link #appendFromMaster} appends to the stream. */
  public void following(boolean on) {
    following = on;
  }

  /** Whether the stream is in replica mode. */
  public boolean isFollowing() {
    return following;
  }

  /**
   * Appends the master's bytes verbatim (L1): whole commands. A transaction must be complete before
   * any other method is called.
   *
   * @param database the database selected after these bytes
   */
  public void appendFromMaster(long address, long bytes, int database) {
    assert following;
    if (offset() == segmentStart && databaseAtEnd != 0 && !beginsWithSelect(address, bytes)) {
      onMisread.accept(segmentStart);
    }
    appendCommands(address, bytes);
    selected = database;
    databaseAtEnd = database;
  }

  private boolean beginsWithSelect(long address, long bytes) {
    int length = (int) Math.min(bytes, head.length);
    Memory.get(address, head, 0, length);
    return StockBarrier.beginsWithSelect(MemorySegment.ofArray(head).asSlice(0, length));
  }

  /**
   * Sets a callback for AOF segments that stock Redis would replay into the wrong database. The
   * callback receives the segment's start offset.
   *
   * <p>Redis assumes database 0 at the start of each file. But a replica's segment may continue
   * writing to another database, without repeating the SELECT.
   */
  public void onMisread(LongConsumer segment) {
    onMisread = segment;
  }

  /**
   * Restarts the stream at a new offset after a full sync. Call only once the stream's consumers
   * have processed all earlier data.
   *
   * @param offset replication offset of the next byte
   * @param database the database selected at that offset
   */
  public void restartAt(long offset, int database) {
    backlog.restartAt(offset);
    ring.restartAt(offset);
    restarts++;
    restartOffset = offset;
    writesEnd = offset;
    segmentStart = offset;
    announced = offset;
    selected = database;
    databaseAtEnd = database;
  }

  /** The number of calls to {@link #restartAt}. */
  public long restarts() {
    return restarts;
  }

  /** The offset of the last {@link #restartAt}. */
  public long restartOffset() {
    return restartOffset;
  }

  /** Whether the journal and feeder threads have consumed all events. */
  public boolean isDrained() {
    return ring.flush() && ring.isDrained();
  }

  /** The database selected at the end of the stream. */
  public int databaseAtEnd() {
    return databaseAtEnd;
  }

  /** Sets the database selected at the end of the recovered stream. */
  public void databaseAtEnd(int database) {
    databaseAtEnd = database;
  }

  @Override
  public void append(int database, long address, long bytes) {
    if (following) {
      return;
    }
    select(database);
    if (bytes > CommandChecksum.SECTOR_BYTES) {
      backlog.append(checksums.of(address, bytes), 0, CommandChecksum.BYTES);
    }
    appendCommands(address, bytes);
  }

  @Override
  public void append(int database, Longs pieces) {
    if (following) {
      return;
    }
    select(database);
    backlog.append(checksums.of(pieces), 0, CommandChecksum.BYTES);
    for (long i = 0; i < pieces.size(); i += 2) {
      backlog.append(pieces.get(i), pieces.get(i + 1));
    }
    writesEnd = offset();
  }

  private void appendCommands(long address, long bytes) {
    backlog.append(address, bytes);
    if (!NeutralCommands.areAll(address, bytes)) {
      writesEnd = offset();
    }
  }

  /**
   * An offset after which the stream holds only {@link NeutralCommands}. Unlike {@link
   * #changesEnd}, it disregards published messages, and also works on a replica.
   */
  public long writesEnd() {
    return writesEnd;
  }

  /** Restores {@link #writesEnd} from the RDB file at whose offset the stream has restarted. */
  public void writesEnd(long offset) {
    writesEnd = offset;
  }

  private void select(int database) {
    if (database != selected) {
      backlog.append(constant(database), selectLength[database]);
      selected = database;
      databaseAtEnd = database;
    }
  }

  /** Appends the PING that tells replicas the link is alive. */
  public void ping() {
    appendNeutral(PING);
  }

  /** Appends a PING with an argument, which only Millrace replicas interpret. */
  public void ping(byte[] argument) {
    appendNeutral(pingHead(argument), argument, LINE_END);
  }

  private static byte[] pingHead(byte[] argument) {
    return ("*2\r\n$4\r\nPING\r\n$" + argument.length + "\r\n").getBytes(StandardCharsets.US_ASCII);
  }

  /** Appends the REPLCONF GETACK that asks every replica for its offset. */
  public void getAck() {
    appendNeutral(GETACK);
  }

  /** Appends one command that does not change the dataset, given as consecutive byte arrays. */
  private void appendNeutral(byte[]... parts) {
    if (following) {
      return;
    }
    if (offset() != neutralEnd) {
      neutralStart = offset();
    }
    // A segment must start with SELECT, even before a PING or GETACK.
    select(selected == NO_DATABASE ? 0 : selected);
    long bytes = 0;
    for (byte[] part : parts) {
      bytes += part.length;
    }
    if (bytes > CommandChecksum.SECTOR_BYTES) {
      backlog.append(checksums.of(parts), 0, CommandChecksum.BYTES);
    }
    for (byte[] part : parts) {
      backlog.append(part, 0, part.length);
    }
    neutralEnd = offset();
  }

  /**
   * The offset after the last dataset change. Excludes this server's trailing PINGs and GETACKs.
   */
  public long changesEnd() {
    return offset() == neutralEnd ? neutralStart : offset();
  }

  /**
   * Makes the stream repeat SELECT before the next command. A replica that starts reading at the
   * current offset then knows the database.
   */
  public void forgetSelected() {
    selected = NO_DATABASE;
  }

  /**
   * Called after a server restart, to keep appending to the AOF's last segment. The segment's
   * existing bytes count toward its size. So {@link #roll} can end the segment even if nothing new
   * was appended.
   *
   * @param start replication offset of the segment's first byte
   */
  public void continueSegment(long start) {
    Check.that(start <= offset(), "a segment begins at %d, past the end %d", start, offset());
    segmentStart = start;
  }

  /** Changes the size at which a segment is ended. */
  public void segmentBytes(long bytes) {
    this.segmentBytes = bytes;
  }

  /**
   * Ends the current AOF segment. Call between commands, outside a transaction.
   *
   * @return the offset where the next segment begins
   */
  public long roll() {
    return endSegment(JournalControl.ROLL);
  }

  private long endSegment(JournalControl roll) {
    long end = backlog.appendedOffset();
    if (!following) {
      selected = NO_DATABASE;
    }
    // The journal may have skipped a roll that only the size asked for.
    if (end != segmentStart || lastRoll.equals(JournalControl.ROLL_FOR_SIZE)) {
      announce(end);
      segmentStart = end;
      lastRoll = roll;
      control(roll);
    }
    return end;
  }

  /**
   * Publishes newly appended bytes to the journal and feeder threads. Rolls the segment if it is
   * full.
   */
  public void publish() {
    long end = backlog.appendedOffset();
    announce(end);
    ring.flush();
    if (segmentBytes > 0 && end - segmentStart >= segmentBytes) {
      endSegment(JournalControl.ROLL_FOR_SIZE);
    }
  }

  private void announce(long end) {
    if (end != announced) {
      announced = end;
      backlog.publish();
      ring.tryPublishAppended(end, selected);
    }
  }

  /**
   * Sends the journal and feeder threads a control event at the current offset. Call between
   * commands, outside a transaction.
   *
   * @throws AssertionError if the ring has no room for another control event; see {@link #hasRoom}
   */
  public void control(JournalControl control) {
    announce(backlog.appendedOffset());
    Check.that(
        ring.tryPublishControl(control, backlog.appendedOffset(), selected),
        "no room for %s at %d",
        control,
        backlog.appendedOffset());
  }

  @Override
  public void close() {
    constants.close();
  }
}
