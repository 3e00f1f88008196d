package dev.millrace.engine.simulation.disk;

import dev.millrace.engine.simulation.disk.Device.Operation;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;

/** An open file of a simulated disk. */
final class DiskChannel extends FileChannel {
  private final Mount mount;
  private final SimulatedDisk disk;
  private final RegularFile file;
  private final String path;
  private long position;

  DiskChannel(Mount mount, RegularFile file, String path) {
    this.path = path;
    this.mount = mount;
    this.disk = mount.disk();
    this.file = file;
    disk.openFiles().add(this);
  }

  Mount mount() {
    return mount;
  }

  /** The path by which the file was opened. */
  String path() {
    return path;
  }

  RegularFile file() {
    return file;
  }

  private void perform(Operation operation) throws IOException {
    disk.device().perform(operation);
    if (!isOpen()) {
      throw new ClosedChannelException();
    }
  }

  @Override
  public int read(ByteBuffer into, long at) throws IOException {
    perform(Operation.READ);
    return file.read(into, at);
  }

  @Override
  public int read(ByteBuffer into) throws IOException {
    int count = read(into, position);
    position += Math.max(0, count);
    return count;
  }

  @Override
  public long read(ByteBuffer[] into, int offset, int length) {
    throw new UnsupportedOperationException();
  }

  @Override
  public int write(ByteBuffer from, long at) throws IOException {
    perform(Operation.WRITE);
    return from.hasRemaining() ? disk.write(file, from, at) : 0;
  }

  @Override
  public int write(ByteBuffer from) throws IOException {
    int count = write(from, position);
    position += count;
    return count;
  }

  @Override
  public long write(ByteBuffer[] from, int offset, int length) {
    throw new UnsupportedOperationException();
  }

  @Override
  public long position() {
    return position;
  }

  @Override
  public FileChannel position(long at) {
    position = at;
    return this;
  }

  @Override
  public long size() {
    return file.size();
  }

  @Override
  public FileChannel truncate(long size) throws IOException {
    perform(Operation.WRITE);
    file.truncate((int) Math.min(size, file.size()), disk.nowMillis());
    position = Math.min(position, size);
    disk.recount();
    return this;
  }

  @Override
  public void force(boolean metadata) throws IOException {
    RegularFile.Sync sync = file.beginSync();
    try {
      perform(Operation.FSYNC);
    } catch (IOException e) {
      if (isOpen() && disk.device().dropsPages()) {
        sync.drop();
      }
      throw e;
    }
    sync.complete();
  }

  @Override
  public long transferTo(long at, long count, WritableByteChannel target) throws IOException {
    ByteBuffer bytes =
        ByteBuffer.allocate(Math.clamp(size() - at, 0, (int) Math.min(count, 1 << 20)));
    return read(bytes, at) <= 0 ? 0 : target.write(bytes.flip());
  }

  @Override
  public long transferFrom(ReadableByteChannel source, long at, long count) {
    throw new UnsupportedOperationException();
  }

  @Override
  public MemorySegment map(MapMode mode, long at, long size, Arena arena) throws IOException {
    MemorySegment copy = arena.allocate(size);
    if (read(copy.asByteBuffer(), at) < size) {
      throw new IOException("the file is shorter than its mapping");
    }
    return copy.asReadOnly();
  }

  @Override
  public MappedByteBuffer map(MapMode mode, long at, long size) {
    throw new UnsupportedOperationException();
  }

  @Override
  public FileLock lock(long at, long size, boolean shared) {
    throw new UnsupportedOperationException();
  }

  @Override
  public FileLock tryLock(long at, long size, boolean shared) {
    throw new UnsupportedOperationException();
  }

  @Override
  protected void implCloseChannel() {
    disk.openFiles().remove(this);
    disk.recount();
  }
}
