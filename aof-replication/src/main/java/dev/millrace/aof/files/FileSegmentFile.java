package dev.millrace.aof.files;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A file accessed by positional reads and writes.
 *
 * <p>Java closes a channel when a thread is interrupted during I/O. To survive this, the channel is
 * reopened and the operation retried. That is safe for positional operations, but not for fsync;
 * see {@link SegmentFile#sync}. Owned by: one writer thread and any number of readers.
 */
public final class FileSegmentFile implements SegmentFile {
  private static final long COPIED_BYTES = 1 << 20;
  private static final long WRITEBACK_BYTES = 1 << 20;

  private final String name;
  private final Path path;
  private final OpenOption[] options;
  private final Write write = new Write();
  private volatile FileChannel channel;

  /** Once the kernel has reported an error, a channel that is reopened later does not see it. */
  private volatile @Nullable String writeBackError;

  private int descriptor = -1;
  private boolean closed;

  public FileSegmentFile(Path path, OpenOption... options) throws IOException {
    this(String.valueOf(path.getFileName()), path, options);
  }

  FileSegmentFile(String name, Path path, OpenOption... options) throws IOException {
    this.name = name;
    this.path = path;
    this.options = Arrays.copyOf(options, options.length);
    this.channel = openChannel(path, options);
  }

  /** Wraps an anonymous file and takes ownership of its descriptor. */
  FileSegmentFile(String name, int descriptor) throws IOException {
    this.name = name;
    this.path = Descriptors.path(descriptor);
    this.options = new OpenOption[] {StandardOpenOption.READ, StandardOpenOption.WRITE};
    this.descriptor = descriptor;
    this.channel = openChannel(path, options);
  }

  static FileChannel openChannel(Path path, OpenOption... options) throws IOException {
    try {
      return FileChannel.open(path, options);
    } catch (IOException e) {
      throw translate(e, path);
    }
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public long size() throws IOException {
    return withReopen(FileChannel::size);
  }

  @Override
  public void write(ByteBuffer bytes, long position) throws IOException {
    write.bytes = bytes;
    write.first = bytes.position();
    write.position = position;
    withReopen(write);
  }

  @Override
  public int read(ByteBuffer into, long position) throws IOException {
    int first = into.position();
    return (int)
        withReopen(c -> {
          into.position(first);
          return (long) c.read(into, position);
        });
  }

  @Override
  public void sync() throws IOException {
    // Clear any pending interrupt, which would close the channel immediately.
    boolean interrupted = Thread.interrupted();
    FileChannel used = channel;
    try {
      // fdatasync(2): flushes the data and file length, but not timestamps.
      String error = writeBackError;
      writeBackError = null;
      used.force(false);
      if (error != null) {
        throw new IOException(error);
      }
    } catch (ClosedChannelException e) {
      interrupted |= Thread.interrupted();
      reopen(used);
      // An interrupt closed the channel, and Java does not tell us whether the fsync failed. Throw,
      // because a retry could report success even though data was lost.
      throw new InterruptedIOException("interrupted during fsync of " + path);
    } catch (IOException e) {
      throw translate(e, path);
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  @Override
  public void writeBehind(long from, long to) {
    long start = from - from % WRITEBACK_BYTES;
    long end = to - to % WRITEBACK_BYTES;
    if (start < end && path.getFileSystem().equals(FileSystems.getDefault())) {
      try {
        Descriptors.startWriteback(descriptor(), start, end - start);
      } catch (IOException e) {
        // Without a descriptor, the fsync writes these bytes too.
      }
    }
  }

  @Override
  public void writeBack(long from, long to) {
    if (writeBackError == null && path.getFileSystem().equals(FileSystems.getDefault())) {
      try {
        writeBackError = Descriptors.awaitWriteback(descriptor(), from, to - from);
      } catch (IOException e) {
        // Without a descriptor, the fsync writes these bytes too.
      }
    }
  }

  @Override
  public void truncate(long size) throws IOException {
    withReopen(c -> c.truncate(size).size());
  }

  @Override
  public MemorySegment map(Arena arena, long bytes) throws IOException {
    if (bytes == 0) {
      return MemorySegment.ofArray(new byte[0]);
    }
    try {
      return channel.map(FileChannel.MapMode.READ_ONLY, 0, bytes, arena);
    } catch (IOException e) {
      // Some user-space file systems do not support mmap, so fall back to reading.
      return readIntoArena(arena, bytes, e);
    }
  }

  /**
   * Reads the file into the arena. Used when {@link #map} cannot use mmap.
   *
   * @param mapFailure the error from mmap, which is rethrown if the file is too short
   */
  public MemorySegment readIntoArena(Arena arena, long bytes, IOException mapFailure)
      throws IOException {
    MemorySegment copy = arena.allocate(bytes);
    for (long at = 0; at < bytes; at += COPIED_BYTES) {
      long piece = Math.min(COPIED_BYTES, bytes - at);
      if (!readFully(copy.asSlice(at, piece).asByteBuffer(), at)) {
        throw mapFailure;
      }
    }
    return copy.asReadOnly();
  }

  @Override
  public synchronized int descriptor() throws IOException {
    if (closed) {
      throw new IOException(path + " is closed");
    }
    if (descriptor < 0) {
      descriptor = Descriptors.openToRead(path);
    }
    return descriptor;
  }

  @Override
  public FileChannel channel() {
    return channel;
  }

  @Override
  public synchronized void close() throws IOException {
    closed = true;
    try {
      channel.close();
    } finally {
      if (descriptor >= 0) {
        Descriptors.close(descriptor);
        descriptor = -1;
      }
    }
  }

  /** An idempotent operation. */
  private interface Operation {
    long on(FileChannel channel) throws IOException;
  }

  /** The current write. Writes are serial, so one instance is reused to avoid allocation. */
  private static final class Write implements Operation {
    ByteBuffer bytes = ByteBuffer.allocate(0);
    int first;
    long position;

    @Override
    public long on(FileChannel channel) throws IOException {
      bytes.position(first);
      long at = position;
      while (bytes.hasRemaining()) {
        at += channel.write(bytes, at);
      }
      return at - position;
    }
  }

  private long withReopen(Operation operation) throws IOException {
    boolean interrupted = false;
    try {
      while (true) {
        FileChannel used = channel;
        try {
          return operation.on(used);
        } catch (ClosedByInterruptException e) {
          interrupted |= Thread.interrupted();
          reopen(used);
        } catch (ClosedChannelException e) {
          // An interrupt of another thread closed the shared channel.
          reopen(used);
        } catch (IOException e) {
          throw translate(e, path);
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private synchronized void reopen(FileChannel broken) throws IOException {
    if (closed) {
      throw new IOException(path + " is closed");
    }
    if (channel.equals(broken)) {
      // Do not create the file again. If the segment has been deleted, for example while it was
      // being sent, reopening must fail.
      OpenOption[] reopenOptions =
          Arrays.stream(options)
              .filter(o -> o != StandardOpenOption.CREATE_NEW)
              .toArray(OpenOption[]::new);
      channel = openChannel(path, reopenOptions);
    }
  }

  /** Converts an out-of-space error to a DiskFullException; returns other errors unchanged. */
  static IOException translate(IOException e, Path path) {
    if (e instanceof NoSuchFileException || e instanceof FileAlreadyExistsException) {
      return e;
    }
    boolean full = FileErrors.isLackOfSpace(e.getMessage());
    if (!full) {
      // The OS error message may not be in English, so also check whether the volume is full.
      Path parent = path.toAbsolutePath().getParent();
      full = parent != null && Files.exists(parent) && FileSegmentStore.usableBytes(parent) == 0;
    }
    return full
        ? new DiskFullException("not enough disk space for " + path + ": " + e.getMessage(), e)
        : e;
  }
}
