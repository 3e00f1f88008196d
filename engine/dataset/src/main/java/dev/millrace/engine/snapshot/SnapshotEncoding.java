package dev.millrace.engine.snapshot;

import dev.millrace.engine.snapshot.SnapshotFile.DatabaseSize;
import java.io.IOException;
import java.util.List;

/**
 * Encodes a snapshot's chunks as RDB. An entry may span chunks.
 *
 * <p>Owned by: snapshot thread.
 */
final class SnapshotEncoding {
  private enum State {
    /** At the start of an entry's header. */
    HEAD,
    KEY,
    /** In the bytes of a string value. */
    STRING_VALUE,
    /** At the header of the next part of a non-string value; see {@link SnapshotChunk}. */
    PART,
    PART_STRING,
    PART_RAW
  }

  private final RdbWriter writer;
  private final List<DatabaseSize> sizes;
  private final boolean[] sizesWritten;
  private int selected = -1;
  private State state = State.HEAD;
  private int kind;
  private long value;
  private long left;
  private long keys;

  SnapshotEncoding(RdbWriter writer, List<DatabaseSize> sizes) {
    this.writer = writer;
    this.sizes = sizes;
    this.sizesWritten = new boolean[sizes.size()];
  }

  /** The number of keys encoded so far, including one that is in progress. */
  long keys() {
    return keys;
  }

  /**
   * Encodes one chunk as RDB. A key or value may continue in the next chunk, but a header is never
   * split.
   */
  void encode(long address, int bytes) throws IOException {
    long position = address;
    long end = position + bytes;
    while (true) {
      switch (state) {
        case HEAD -> {
          if (position == end) {
            return;
          }
          head(position);
          position += SnapshotChunk.HEAD_BYTES;
        }
        case PART -> {
          if (position == end) {
            return;
          }
          part(position);
          position += SnapshotChunk.PART_BYTES;
        }
        default -> {
          long piece = Math.min(left, end - position);
          if (state == State.PART_RAW) {
            writer.raw(position, piece);
          } else {
            writer.piece(position, piece);
          }
          position += piece;
          left -= piece;
          if (left > 0) {
            return;
          }
          endBytes();
        }
      }
    }
  }

  void requireComplete() {
    if (state != State.HEAD) {
      throw new IllegalStateException("the snapshot was finished inside an entry");
    }
  }

  private void head(long head) throws IOException {
    select(SnapshotChunk.database(head));
    long expireAtMillis = SnapshotChunk.expireAtMillis(head);
    if (expireAtMillis != RdbEntry.NONE) {
      writer.expiry(expireAtMillis);
    }
    long idleSeconds = SnapshotChunk.idleSeconds(head);
    if (idleSeconds != RdbEntry.NONE) {
      writer.idle(idleSeconds);
    }
    int frequency = SnapshotChunk.frequency(head);
    if (frequency != RdbEntry.NONE) {
      writer.frequency(frequency);
    }
    kind = SnapshotChunk.kind(head);
    value = SnapshotChunk.value(head);
    left = SnapshotChunk.keyLength(head);
    state = State.KEY;
    int type = kind == SnapshotChunk.KIND_PARTS ? (int) value : RdbFormat.TYPE_STRING;
    writer.beginKey(type, (int) left);
    keys++;
  }

  private void part(long part) throws IOException {
    long number = SnapshotChunk.partValue(part);
    switch (SnapshotChunk.partTag(part)) {
      case SnapshotChunk.PART_END -> state = State.HEAD;
      case SnapshotChunk.PART_LENGTH -> writer.length(number);
      case SnapshotChunk.PART_INTEGER -> writer.integer(number);
      case SnapshotChunk.PART_EIGHT_BYTES -> writer.eightBytes(number);
      case SnapshotChunk.PART_STRING -> {
        writer.beginString(number);
        left = number;
        state = State.PART_STRING;
      }
      case SnapshotChunk.PART_RAW -> {
        left = number;
        state = State.PART_RAW;
      }
      default -> throw new IllegalStateException("no part of a value");
    }
  }

  private void endBytes() throws IOException {
    switch (state) {
      case KEY -> endKey();
      case STRING_VALUE -> {
        writer.endString();
        state = State.HEAD;
      }
      case PART_STRING -> {
        writer.endString();
        state = State.PART;
      }
      default -> state = State.PART;
    }
  }

  private void endKey() throws IOException {
    writer.endString();
    switch (kind) {
      case SnapshotChunk.KIND_INTEGER -> {
        writer.integer(value);
        state = State.HEAD;
      }
      case SnapshotChunk.KIND_STRING -> {
        writer.beginString(value);
        left = value;
        state = State.STRING_VALUE;
      }
      default -> state = State.PART;
    }
  }

  private void select(int database) throws IOException {
    if (database == selected) {
      return;
    }
    selected = database;
    writer.database(database);
    if (!sizesWritten[database]) {
      sizesWritten[database] = true;
      writer.sizes(sizes.get(database).keys(), sizes.get(database).expiring());
    }
  }
}
