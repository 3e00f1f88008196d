package dev.millrace.tools.backup.target;

import dev.millrace.aof.directory.BackupIndex;
import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.aof.integrity.Checksum;
import dev.millrace.aof.resync.BasePart;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.DirectoryLocation;
import java.io.ByteArrayOutputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.InstantSource;
import java.util.List;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/**
 * Appends the replication stream to a backup in a directory. Each segment has an index file with
 * its checksums. Only the last segment and its index grow. The writes happen in this order:
 *
 * <ol>
 *   <li>Write the bytes and fsync them. After a crash here, the next run truncates them, because
 *       they have no checksum.
 *   <li>Append their checksum to the index and fsync it. The bytes are now part of the backup.
 *   <li>To start a new segment, create its index. A crash here leaves an empty last segment.
 *   <li>Seal the previous index, which records that another segment follows. A reader can then
 *       detect a missing last segment.
 * </ol>
 *
 * <p>It also keeps the {@link BackupManifest} up to date, which a restore does not need.
 *
 * <p>Owned by: one thread.
 */
final class DirectoryWriter extends BranchWriter {
  private final FileSegmentStore store;
  private final long identity;
  private final long ownFrom;
  private final ReplicationId id;
  private final PartialBaseFile partial;
  private final BackupManifest manifest;
  private FileChannel segment;
  private FileChannel index;
  private long fileStart;
  private long committed;

  /**
   * Opens or creates the segment that begins at {@code start}.
   *
   * @param end the end offset of the segment's checksummed data
   */
  DirectoryWriter(
      Path directory,
      long identity,
      long ownFrom,
      ReplicationId id,
      long start,
      long end,
      PartialBaseFile partial,
      BackupManifest manifest)
      throws IOException {
    super(start, end, InstantSource.system());
    this.store = new FileSegmentStore(directory);
    this.identity = identity;
    this.ownFrom = ownFrom;
    this.id = id;
    this.partial = partial;
    this.manifest = manifest;
    committed = end;
    index = openIndex(start);
    segment = openSegment(start);
    manifest.update(store);
  }

  private FileChannel openIndex(long start) throws IOException {
    String name = new SegmentName(start).fileName();
    if (!store.exists(name + BackupIndex.SUFFIX)) {
      createIndex(name, BackupIndex.of(start, id));
    }
    long valid = BackupIndex.read(store, name).validBytes();
    FileChannel file =
        FileChannel.open(store.path(name + BackupIndex.SUFFIX), StandardOpenOption.WRITE);
    write(file.truncate(valid).position(valid), ByteBuffer.wrap(BackupIndex.of(committed, id)));
    return file;
  }

  private void createIndex(String indexed, byte[] record) throws IOException {
    try (FileOutputStream temp = new FileOutputStream(store.path("temp-index").toFile())) {
      temp.write(BackupIndex.header(identity, ownFrom));
      temp.write(record);
      temp.getFD().sync();
    }
    store.rename("temp-index", indexed + BackupIndex.SUFFIX);
  }

  private FileChannel openSegment(long start) throws IOException {
    FileChannel file =
        FileChannel.open(
            store.path(new SegmentName(start).fileName()),
            StandardOpenOption.CREATE,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE);
    store.syncDirectory();
    fileStart = start;
    return file.truncate(committed - start).position(committed - start);
  }

  @Override
  FileChannel segmentFile() {
    return segment;
  }

  /** Copies a verified segment from another backup history, and appends it as a new segment. */
  void copy(Branch branch, Branch.Segment source) throws IOException {
    roll();
    branch.copy(source.start(), source.end(), segment);
    wroteUnitsUpTo(source.end());
    commit(List.of());
  }

  @Override
  public void commit(List<TimeMark> marks) throws IOException {
    long unitEnd = received();
    if (unitEnd == committed && marks.isEmpty()) {
      return;
    }
    ByteArrayOutputStream records = new ByteArrayOutputStream();
    if (unitEnd > committed) {
      segment.force(false);
      records.writeBytes(BackupIndex.of(Checksum.of(segment, fileStart, committed, unitEnd)));
    }
    marks.forEach(mark -> records.writeBytes(BackupIndex.of(mark)));
    write(index, ByteBuffer.wrap(records.toByteArray()));
    index.force(false);
    committed = unitEnd;
  }

  @Override
  void nextSegment() throws IOException {
    if (received() == segmentStart()) {
      return;
    }
    commit(List.of());
    FileChannel next = openIndex(committed);
    try (FileChannel finished = index;
        FileChannel _ = segment) {
      index = next;
      segment = openSegment(committed);
      write(finished, ByteBuffer.wrap(BackupIndex.seal()));
      finished.force(false);
    }
    manifest.update(store);
  }

  @Override
  public NewBase newBase(long offset) {
    Path temp = store.directory().resolveSibling(DirectoryLocation.UNFINISHED + "base");
    return new NewBase() {
      private int crc32c;

      @Override
      public long store(Dataset dataset) throws IOException {
        BasePart start = dataset.start();
        if (start == null) {
          partial.drop();
          crc32c = writeWhole(dataset, temp);
        } else {
          partial.receive(dataset, start, temp);
          crc32c = start.base().crc32c();
        }
        return Files.size(temp);
      }

      @Override
      public boolean adopt() throws IOException {
        return install(temp, new Checksum(0, Files.size(temp), crc32c), offset);
      }

      @Override
      public void close() throws IOException {
        Files.deleteIfExists(temp);
      }
    };
  }

  /** Writes the dataset to the file, fsyncs the file, and returns its CRC32C. */
  private static int writeWhole(NewBase.Dataset dataset, Path target) throws IOException {
    CRC32C crc = new CRC32C();
    try (FileOutputStream file = new FileOutputStream(target.toFile())) {
      dataset.writeTo(new CheckedOutputStream(file, crc));
      file.getFD().sync();
    }
    return (int) crc.getValue();
  }

  @Override
  public boolean hasSegmentAt(long offset) {
    return store.exists(new SegmentName(offset).fileName());
  }

  private boolean install(Path file, Checksum checksum, long offset) throws IOException {
    String name = new BaseName(offset).fileName();
    if (!hasSegmentAt(offset) || store.exists(name)) {
      return false;
    }
    createIndex(name, BackupIndex.of(checksum));
    Files.move(file, store.path(name), StandardCopyOption.ATOMIC_MOVE);
    manifest.update(store);
    return true;
  }

  @Override
  public long committed() {
    return committed;
  }

  @Override
  public void close() throws IOException {
    try (FileChannel _ = index;
        FileChannel last = segment) {
      last.truncate(committed - fileStart);
    }
  }
}
