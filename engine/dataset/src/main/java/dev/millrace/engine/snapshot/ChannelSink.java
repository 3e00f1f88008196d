package dev.millrace.engine.snapshot;

import dev.millrace.engine.value.ValueSink;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/**
 * Copies the parts of a value (lengths, strings and numbers) into snapshot chunks, without
 * allocating. The snapshot thread then encodes the parts as RDB.
 *
 * <p>Owned by: executor thread.
 */
class ChannelSink implements ValueSink {
  /**
   * The first 16 bytes of the aux field that stores a {@link ValueSink#annotation}: the opcode, the
   * length of the field name, and the field name.
   */
  private static final ByteBuffer ANNOTATION_HEAD =
      ByteBuffer.allocate(2 * Long.BYTES)
          .order(ByteOrder.LITTLE_ENDIAN)
          .put((byte) RdbFormat.OPCODE_AUX)
          .put((byte) RdbFormat.AUX_ANNOTATION.length())
          .put(RdbFormat.AUX_ANNOTATION.getBytes(StandardCharsets.US_ASCII));

  final SnapshotChannel channel;
  private int database;
  private long keyAddress;
  private int keyLength;
  private long expireAtMillis;
  private long idleSeconds;
  private int frequency;

  ChannelSink(SnapshotChannel channel) {
    this.channel = channel;
  }

  /**
   * Returns the {@link SnapshotLane} to write to. Called before every write, so that a subclass can
   * prepare the lane.
   */
  SnapshotLane lane() {
    return SnapshotLane.MAIN;
  }

  /**
   * Remembers the next key and its metadata, but writes nothing yet. The caller must then call
   * {@link #type}, which writes the key and starts its value.
   */
  void key(
      int ofDatabase, long address, int length, long expireAt, long idle, int accessFrequency) {
    database = ofDatabase;
    keyAddress = address;
    keyLength = length;
    expireAtMillis = expireAt;
    idleSeconds = idle;
    frequency = accessFrequency;
  }

  /** Marks the end of the value. */
  void end() {
    channel.part(lane(), SnapshotChunk.PART_END, 0);
  }

  @Override
  public void type(int rdbType) {
    channel.beginValue(
        lane(), database, keyAddress, keyLength, expireAtMillis, idleSeconds, frequency, rdbType);
  }

  @Override
  public void length(long value) {
    channel.part(lane(), SnapshotChunk.PART_LENGTH, value);
  }

  @Override
  public void string(long address, long bytes) {
    channel.part(lane(), SnapshotChunk.PART_STRING, bytes);
    channel.bytes(lane(), address, bytes);
  }

  @Override
  public void integer(long value) {
    channel.part(lane(), SnapshotChunk.PART_INTEGER, value);
  }

  @Override
  public void eightBytes(long bits) {
    channel.part(lane(), SnapshotChunk.PART_EIGHT_BYTES, bits);
  }

  @Override
  public void raw(long address, long bytes) {
    channel.part(lane(), SnapshotChunk.PART_RAW, bytes);
    channel.bytes(lane(), address, bytes);
  }

  @Override
  public void annotation(long address, long bytes) {
    eightBytes(ANNOTATION_HEAD.getLong(0));
    eightBytes(ANNOTATION_HEAD.getLong(Long.BYTES));
    string(address, bytes);
  }
}
