package dev.millrace.aof;

import dev.millrace.aof.files.DiskFullException;
import dev.millrace.aof.files.FileStamp;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.backlog.Check;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory disk that simulates faults.
 *
 * <p>A power failure may lose any combination of the pages and directory changes that were not
 * fsynced. If a page in the middle of appended data is lost, it reads as zeros. The disk can also
 * fill up or fail. An fsync that fails with ENOSPC drops the dirty pages.
 *
 * <p>For use by one thread at a time.
 */
public final class MemoryStore implements SegmentStore {
  private static final int PAGE = 512;

  /** A copy does not inherit it. */
  public String pageCacheId = "";

  /** Called before each modifying operation. A test throws from here to simulate a crash. */
  public interface Observer {
    void before(String operation) throws IOException;
  }

  /**
   * A simulated crash. It is an Error so that the code under test cannot handle it as an I/O
   * failure.
   */
  static final class PowerCut extends Error {
    private static final long serialVersionUID = 1L;
  }

  private static final class Inode {
    private byte[] content = {};
    private byte[] synced = {};
    private final List<Write> unsynced = new ArrayList<>();
  }

  /**
   * A write of {@code bytes} at {@code position} in a file. If {@code bytes} is null, the file is
   * truncated at that position instead.
   */
  private static final class Write {
    private final int position;
    private final byte @Nullable [] bytes;

    Write(int position, byte @Nullable [] bytes) {
      this.position = position;
      this.bytes = bytes;
    }

    byte[] applied(byte[] content) {
      if (bytes == null) {
        return Arrays.copyOf(content, position);
      }
      byte[] after = Arrays.copyOf(content, Math.max(content.length, position + bytes.length));
      System.arraycopy(bytes, 0, after, position, bytes.length);
      return after;
    }
  }

  private record Link(@Nullable String removed, @Nullable String added, @Nullable Inode inode) {}

  private final Map<String, Inode> names = new TreeMap<>();
  private long filesMax = Long.MAX_VALUE;
  private final Map<String, Inode> syncedNames = new TreeMap<>();
  private final List<Link> unsyncedLinks = new ArrayList<>();
  private long capacity = Long.MAX_VALUE;
  private int openFiles;
  public Observer observer = operation -> {};
  public Predicate<String> syncFails = name -> false;

  /** The length of each range whose write-back was awaited. */
  public final List<Long> writeBacks = new ArrayList<>();

  /**
   * Selects the files whose fsync fails with ENOSPC. This happens on volumes that allocate space
   * only when data is flushed.
   */
  public Predicate<String> syncHitsEnospc = name -> false;

  public int syncs;
  long bytesRead;

  public void setCapacity(long bytes) {
    capacity = bytes;
  }

  public long used() {
    return names.values().stream().mapToLong(i -> i.content.length).sum();
  }

  public int openFiles() {
    return openFiles;
  }

  /** Returns one possible state of the disk after a power cut. */
  public MemoryStore afterPowerCut(RandomGenerator random) {
    MemoryStore left = new MemoryStore();
    Map<String, Inode> survived = new TreeMap<>(syncedNames);
    int survivalPercent = random.nextInt(0, 101);
    for (Link link : unsyncedLinks) {
      if (random.nextInt(100) < survivalPercent) {
        if (link.removed != null) {
          survived.remove(link.removed);
        }
        if (link.added != null && link.inode != null) {
          survived.put(link.added, link.inode);
        }
      }
    }
    survived.forEach((name, inode) -> left.put(name, content(inode, random)));
    return left;
  }

  private static byte[] content(Inode inode, RandomGenerator random) {
    byte[] content = inode.synced;
    int survivalPercent = random.nextInt(0, 101);
    for (Write write : inode.unsynced) {
      byte[] bytes = write.bytes;
      if (bytes == null) {
        if (random.nextInt(100) < survivalPercent) {
          content = Arrays.copyOf(content, Math.min(content.length, write.position));
        }
        continue;
      }
      for (int from = 0; from < bytes.length; ) {
        int at = write.position + from;
        int n = Math.min(bytes.length - from, PAGE - at % PAGE);
        if (random.nextInt(100) < survivalPercent) {
          content = Arrays.copyOf(content, Math.max(content.length, at + n));
          System.arraycopy(bytes, from, content, at, n);
        }
        from += n;
      }
    }
    return content;
  }

  /**
   * Returns a copy of the disk in which all writes survive, as they do when only the process is
   * killed.
   */
  public MemoryStore copy() {
    MemoryStore copy = new MemoryStore();
    names.forEach((name, inode) -> copy.put(name, inode.content));
    return copy;
  }

  public void put(String name, byte[] content) {
    Inode inode = new Inode();
    inode.content = content.clone();
    inode.synced = inode.content.clone();
    names.put(name, inode);
    syncedNames.put(name, inode);
  }

  public byte[] get(String name) {
    return Check.present(names.get(name), name).content.clone();
  }

  public Set<String> files() {
    return new HashSet<>(names.keySet());
  }

  @Override
  public List<String> list() {
    return new ArrayList<>(names.keySet());
  }

  @Override
  public boolean exists(String name) {
    return names.containsKey(name);
  }

  @Override
  public @Nullable FileStamp stamp(String name) {
    Inode inode = names.get(name);
    return inode == null ? null : new FileStamp(inode.content.length, inode);
  }

  /** Simulates bit rot: flips a bit without changing the file's {@link FileStamp}. */
  void decay(String name, int position) {
    Check.present(names.get(name), name).content[position] ^= 4;
  }

  @Override
  public SegmentFile create(String name) throws IOException {
    observer.before("create " + name);
    if (names.containsKey(name)) {
      throw new FileAlreadyExistsException(name);
    }
    if (used() >= capacity) {
      throw new DiskFullException("no room for " + name, new IOException("full"));
    }
    Inode inode = new Inode();
    names.put(name, inode);
    unsyncedLinks.add(new Link(null, name, inode));
    return new File(name, inode);
  }

  @Override
  public SegmentFile open(String name) throws IOException {
    Inode inode = names.get(name);
    if (inode == null) {
      throw new NoSuchFileException(name);
    }
    return new File(name, inode);
  }

  @Override
  public SegmentFile openToRead(String name) throws IOException {
    return open(name);
  }

  @Override
  public void rename(String from, String to) throws IOException {
    observer.before("rename " + from + " to " + to);
    Inode inode = names.remove(from);
    if (inode == null) {
      throw new FileNotFoundException(from);
    }
    names.put(to, inode);
    unsyncedLinks.add(new Link(from, to, inode));
  }

  @Override
  public void delete(String name) throws IOException {
    if (names.containsKey(name)) {
      observer.before("delete " + name);
      names.remove(name);
      unsyncedLinks.add(new Link(name, null, null));
    }
  }

  @Override
  public void sync(String name) throws IOException {
    try (SegmentFile file = open(name)) {
      file.sync();
    }
  }

  @Override
  public void syncDirectory() throws IOException {
    observer.before("sync directory");
    syncedNames.clear();
    syncedNames.putAll(names);
    unsyncedLinks.clear();
  }

  @Override
  public String pageCacheId() {
    return pageCacheId;
  }

  public void setFilesMax(long count) {
    filesMax = count;
  }

  @Override
  public long freeInodes() {
    return filesMax - names.size();
  }

  @Override
  public long usableBytes() {
    return capacity - used();
  }

  @Override
  public Path directory() {
    return Path.of("/memory");
  }

  private final class File implements SegmentFile {
    private final String name;
    private final Inode inode;
    private boolean closed;

    File(String name, Inode inode) {
      this.name = name;
      this.inode = inode;
      openFiles++;
    }

    @Override
    public String name() {
      return name;
    }

    @Override
    public long size() {
      return inode.content.length;
    }

    @Override
    public void write(ByteBuffer bytes, long position) throws IOException {
      observer.before("write " + name);
      int at = (int) position;
      int room = (int) Math.min(bytes.remaining(), Math.max(0, capacity - used()));
      boolean full = room < bytes.remaining();
      byte[] chunk = new byte[full ? room : bytes.remaining()];
      bytes.get(chunk);
      inode.content =
          Arrays.copyOf(inode.content, Math.max(inode.content.length, at + chunk.length));
      System.arraycopy(chunk, 0, inode.content, at, chunk.length);
      inode.unsynced.add(new Write(at, chunk));
      if (full) {
        throw new DiskFullException("no room for " + name, new IOException("full"));
      }
    }

    @Override
    public int read(ByteBuffer into, long position) {
      if (position >= inode.content.length) {
        return -1;
      }
      int n = Math.min(into.remaining(), inode.content.length - (int) position);
      into.put(inode.content, (int) position, n);
      bytesRead += n;
      return n;
    }

    @Override
    public void sync() throws IOException {
      observer.before("sync " + name);
      if (syncFails.test(name)) {
        throw new IOException("Input/output error");
      }
      if (syncHitsEnospc.test(name)) {
        // Behave like Linux: a failed fsync marks the unwritten pages as clean, so the next fsync
        // succeeds without writing them.
        inode.unsynced.clear();
        throw new DiskFullException("no room for " + name, new IOException("full"));
      }
      syncs++;
      for (Write write : inode.unsynced) {
        inode.synced = write.applied(inode.synced);
      }
      inode.unsynced.clear();
    }

    @Override
    public void writeBack(long from, long to) {
      writeBacks.add(to - from);
    }

    @Override
    public void truncate(long size) throws IOException {
      observer.before("truncate " + name);
      inode.content = Arrays.copyOf(inode.content, (int) size);
      inode.unsynced.add(new Write((int) size, null));
    }

    @Override
    public MemorySegment map(Arena arena, long bytes) {
      return MemorySegment.ofArray(Arrays.copyOf(inode.content, (int) bytes)).asReadOnly();
    }

    @Override
    public int descriptor() {
      throw new UnsupportedOperationException();
    }

    @Override
    public FileChannel channel() {
      throw new UnsupportedOperationException();
    }

    @Override
    public void close() {
      if (!closed) {
        closed = true;
        openFiles--;
      }
    }
  }
}
