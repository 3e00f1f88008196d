package dev.millrace.tools.bucket;

import dev.millrace.aof.directory.BackupIndex;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.aof.integrity.Checksum;
import dev.millrace.aof.zstd.ByteSource;
import dev.millrace.aof.zstd.SeekTable;
import dev.millrace.aof.zstd.SeekableReader;
import dev.millrace.aof.zstd.SeekableWriter;
import dev.millrace.tools.store.ObjectStore;
import dev.millrace.tools.store.StoreException;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * One immutable object in a bucket. It holds a byte range of a {@link StoredFile}, compressed in
 * zstd's seekable format.
 *
 * <p>The object also has a metadata frame that contains a {@link BackupIndex}. The index holds the
 * range's checksum, any timestamps, and a hash of the object's name. The hash reveals an object
 * that is stored under the wrong name.
 *
 * @param position the position of the range in the file
 * @param length the uncompressed length
 */
record Part(String name, long position, int length) {
  /**
   * The maximum size of a part. It is small enough to keep several parts in memory, so S3's
   * multipart uploads are not needed.
   */
  static final int BYTES_MAX = 8 << 20;

  private static final int END_BYTES = 16 << 10;

  /** Receives decompressed bytes. The buffer is valid only during the call. */
  @FunctionalInterface
  interface Sink {
    void write(ByteBuffer bytes, long filePosition) throws IOException;
  }

  static Part of(String stem, long position, long length) {
    return new Part(stem + "." + position / BYTES_MAX + ".zst", position, (int) length);
  }

  /** Uploads this part's range of the file, and returns the object's size. */
  long upload(Bucket bucket, ByteSource file, List<TimeMark> marks) throws IOException {
    HeapGrowth.limit();
    byte[] object = encode(file, marks);
    // An unconditional PUT is safe: only this writer uses the name, and a retry writes the same
    // bytes.
    bucket.store().put(bucket.prefix() + name, object, ObjectStore.Condition.NONE);
    return object.length;
  }

  private byte[] encode(ByteSource file, List<TimeMark> marks) throws IOException {
    List<ByteBuffer> frames = new ArrayList<>();
    try (SeekableWriter writer =
        new SeekableWriter(
            (frame, _) -> frames.add(ByteBuffer.allocate(frame.remaining()).put(frame).flip()))) {
      ByteArrayOutputStream index = new ByteArrayOutputStream();
      index.writeBytes(BackupIndex.header(name.hashCode(), 0));
      index.writeBytes(BackupIndex.of(copy(file, (bytes, _) -> writer.write(bytes))));
      marks.forEach(mark -> index.writeBytes(BackupIndex.of(mark)));
      index.writeBytes(BackupIndex.seal());
      ByteBuffer object =
          ByteBuffer.allocate(Math.toIntExact(writer.finish(index.toByteArray()).storedBytes()));
      frames.forEach(object::put);
      return object.array();
    }
  }

  /** Copies this part's range of the file to the sink, and returns the checksum. */
  Checksum copy(ByteSource file, Sink sink) throws IOException {
    CRC32C crc = new CRC32C();
    ByteBuffer piece = ByteBuffer.allocate(Math.min(length, SeekTable.FRAME_BYTES));
    long end = position + length;
    for (long at = position; at < end; at += piece.limit()) {
      piece.clear().limit((int) Math.min(piece.capacity(), end - at));
      if (!file.readFully(piece, at)) {
        throw new EOFException("the data of " + name + " ends early");
      }
      crc.update(piece.flip());
      sink.write(piece.flip(), at);
    }
    return new Checksum(position, end, (int) crc.getValue());
  }

  /**
   * Downloads the part into the sink, and verifies it. If this throws, the sink may have received
   * corrupt data.
   */
  void download(Bucket bucket, Sink sink) throws IOException {
    HeapGrowth.limit();
    String address = bucket.addressOf(name);
    byte[] bytes;
    try {
      bytes = bucket.store().get(bucket.prefix() + name).bytes();
    } catch (StoreException e) {
      throw withPruneHint(e);
    }
    ByteSource object = ByteSource.of(bytes);
    SeekTable table = SeekTable.read(address, object, bytes.length);
    BackupIndex index = indexIn(address, object, table);
    try (SeekableReader reader = new SeekableReader(address, object, table)) {
      Checksum found = copy((into, at) -> reader.readFully(into, at - position), sink);
      if (!index.checksums().equals(List.of(found))) {
        throw new IOException(address + " is corrupt: checksum mismatch");
      }
    }
  }

  /** Downloads the part's {@link BackupIndex} without its data. This usually takes one request. */
  BackupIndex index(Bucket bucket, long objectBytes) throws IOException {
    String address = bucket.addressOf(name);
    long endStart = Math.max(0, objectBytes - END_BYTES);
    ByteSource end = range(bucket, endStart, END_BYTES);
    ByteSource object =
        (into, at) ->
            (at >= endStart ? end : range(bucket, at, into.remaining())).readFully(into, at);
    return indexIn(address, object, SeekTable.read(address, object, objectBytes));
  }

  private ByteSource range(Bucket bucket, long start, int count) throws IOException {
    try {
      ByteSource bytes =
          ByteSource.of(bucket.store().get(bucket.prefix() + name, start, count).bytes());
      return (into, at) -> bytes.readFully(into, at - start);
    } catch (StoreException e) {
      throw withPruneHint(e);
    }
  }

  /**
   * Adds a hint to a not-found error. The object existed when we listed the bucket, so a running
   * backup process may have deleted it since then.
   */
  private static StoreException withPruneHint(StoreException failure) {
    return failure.kind() == StoreException.Kind.MISSING
        ? new StoreException(
            failure.kind(),
            failure.getMessage()
                + ". If the backup has pruned it meanwhile, run this again, and give `millrace backup` a longer --delete-after")
        : failure;
  }

  private BackupIndex indexIn(String address, ByteSource object, SeekTable table)
      throws IOException {
    BackupIndex index = BackupIndex.parse(address, table.readMetadata(address, object));
    if (index.branch() != name.hashCode() || !index.sealed() || table.plainBytes() != length) {
      throw new IOException(address + " is corrupt: its index does not match its name or size");
    }
    return index;
  }
}
