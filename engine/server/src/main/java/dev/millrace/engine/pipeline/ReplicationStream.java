package dev.millrace.engine.pipeline;

import dev.millrace.aof.StockBarrier;
import dev.millrace.aof.integrity.Proof;
import dev.millrace.backlog.Backlog;
import dev.millrace.backlog.Check;
import dev.millrace.backlog.StreamEvent;
import dev.millrace.backlog.StreamRing;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The one writer of the replication stream: puts SELECT where the database changes, decides where a
 * segment ends, and tells journal and feeder how far the stream has come.
 *
 * <p>L1: what is appended here is what segments hold and what replicas receive. Segments end
 * between two units, never inside MULTI/EXEC, and begin with SELECT; only on a replica they may
 * not, for there every byte is the master's (a base then says which database is selected).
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
  private final StreamRing ring;
  private final Region constants;
  private final int[] selectLength;
  private final Prover prover = new Prover();
  private final byte[] head = new byte[Proof.BYTES];
  private LongConsumer onMisread = segment -> {};
  private int selected = NO_DATABASE;
  private long segmentStart;
  private long segmentBytes;
  private long announced;
  private long restarts;
  private long restartOffset;
  private boolean following;

  // What is selected at the stream's end; unlike the other it is never forgotten.
  private int databaseAtEnd;

  // The PINGs and GETACKs that came last, with nothing between them.
  private long neutralStart;
  private long neutralEnd = -1;

  /**
   * A stream that goes on at {@code backlog}'s offset.
   *
   * @param segmentBytes size at which a segment is ended; 0 for never
   */
  public ReplicationStream(Backlog backlog, StreamRing ring, int databases, long segmentBytes) {
    this.backlog = backlog;
    this.ring = ring;
    this.segmentBytes = segmentBytes;
    this.segmentStart = backlog.appendedOffset();
    this.announced = segmentStart;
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

  /** False when the journal is so far behind that no more may be appended for now. */
  public boolean hasRoom() {
    return backlog.hasRoom(1) && takesControl();
  }

  /** False when not even {@link #control} may be called for now. */
  public boolean takesControl() {
    return ring.hasRoom();
  }

  /**
   * Whether the stream is a master's: then nothing of our own enters it, only {@link
   * #appendFromMaster}.
   */
  public void following(boolean on) {
    following = on;
  }

  /** Whether the stream is a master's. */
  public boolean isFollowing() {
    return following;
  }

  /**
   * Appends what the master sent, byte for byte (L1): whole commands, never half of a MULTI/EXEC.
   *
   * @param database what is selected after these bytes
   */
  public void appendFromMaster(long address, long bytes, int database) {
    assert following;
    if (offset() == segmentStart && databaseAtEnd != 0 && !beginsWithSelect(address, bytes)) {
      onMisread.accept(segmentStart);
    }
    backlog.append(address, bytes);
    selected = database;
    databaseAtEnd = database;
  }

  private boolean beginsWithSelect(long address, long bytes) {
    int length = (int) Math.min(bytes, head.length);
    Memory.get(address, head, 0, length);
    return StockBarrier.beginsWithSelect(MemorySegment.ofArray(head).asSlice(0, length));
  }

  /** Sets what is called before bytes are appended that a stock server would misread. */
  public void onMisread(LongConsumer segment) {
    onMisread = segment;
  }

  /**
   * The stream goes on elsewhere, after a full sync with a master. Everything before has been
   * consumed.
   *
   * @param offset replication offset of the next byte
   * @param database what is selected there
   */
  public void restartAt(long offset, int database) {
    backlog.restartAt(offset);
    ring.restartAt(offset);
    restarts++;
    restartOffset = offset;
    segmentStart = offset;
    announced = offset;
    selected = database;
    databaseAtEnd = database;
  }

  /** How often {@link #restartAt} was called. */
  public long restarts() {
    return restarts;
  }

  /** The offset of the last {@link #restartAt}. */
  public long restartOffset() {
    return restartOffset;
  }

  /** Whether journal and feeder have taken all there is. */
  public boolean isDrained() {
    return ring.flush() && ring.isDrained();
  }

  /** The database a reader of the whole stream has selected at its end. */
  public int databaseAtEnd() {
    return databaseAtEnd;
  }

  /** Says what was selected at the end of what a restart has recovered. */
  public void databaseAtEnd(int database) {
    databaseAtEnd = database;
  }

  @Override
  public void append(int database, long address, long bytes) {
    if (following) {
      return;
    }
    select(database);
    if (bytes > Proof.SECTOR_BYTES) {
      backlog.append(prover.of(address, bytes), 0, Proof.BYTES);
    }
    backlog.append(address, bytes);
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
    String head = "*2\r\n$4\r\nPING\r\n$" + argument.length + "\r\n";
    appendNeutral(head.getBytes(StandardCharsets.US_ASCII), argument, LINE_END);
  }

  /** Appends the REPLCONF GETACK that asks every replica for its offset. */
  public void getAck() {
    appendNeutral(GETACK);
  }

  /** Appends the parts of a command that changes no dataset. */
  private void appendNeutral(byte[]... parts) {
    if (following) {
      return;
    }
    if (offset() != neutralEnd) {
      neutralStart = offset();
    }
    // Even these never come first in a segment: SELECT does.
    select(selected == NO_DATABASE ? 0 : selected);
    long bytes = 0;
    for (byte[] part : parts) {
      bytes += part.length;
    }
    if (bytes > Proof.SECTOR_BYTES) {
      backlog.append(prover.of(parts), 0, Proof.BYTES);
    }
    for (byte[] part : parts) {
      backlog.append(part, 0, part.length);
    }
    neutralEnd = offset();
  }

  /** Up to where the stream changes a dataset: PINGs and GETACKs of ours behind it do not. */
  public long changesEnd() {
    return offset() == neutralEnd ? neutralStart : offset();
  }

  /**
   * Makes the next command be preceded by SELECT, for a reader that joins here knows no database.
   */
  public void forgetSelected() {
    selected = NO_DATABASE;
  }

  /**
   * The stream goes on inside a segment that began earlier, for a restart does not begin a new one:
   * a roll here must end it, even when nothing was appended since.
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
   * Ends the current segment here, between two units.
   *
   * @return the offset where the next segment begins
   */
  public long roll() {
    long here = backlog.appendedOffset();
    if (!following) {
      selected = NO_DATABASE;
    }
    if (here != segmentStart) {
      announce(here);
      segmentStart = here;
      control(StreamEvent.Kind.ROLL, null);
    }
    return here;
  }

  /** Ends the round: shows its bytes to journal and feeder, and rolls when the segment is full. */
  public void publish() {
    long here = backlog.appendedOffset();
    announce(here);
    ring.flush();
    if (segmentBytes > 0 && here - segmentStart >= segmentBytes) {
      roll();
    }
  }

  private void announce(long here) {
    if (here != announced) {
      announced = here;
      backlog.publish();
      ring.tryPublishAppended(here, selected);
    }
  }

  /**
   * Tells journal and feeder to do something at the present offset, between two units.
   *
   * @throws AssertionError when more control events wait than the ring keeps; see {@link #hasRoom}
   */
  public void control(StreamEvent.Kind kind, @Nullable Object payload) {
    announce(backlog.appendedOffset());
    Check.that(
        ring.tryPublishControl(kind, backlog.appendedOffset(), selected, payload),
        "no room for %s at %d",
        kind,
        backlog.appendedOffset());
  }

  @Override
  public void close() {
    constants.close();
  }
}
