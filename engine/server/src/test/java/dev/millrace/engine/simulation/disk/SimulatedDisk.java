package dev.millrace.engine.simulation.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystem;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A simulated disk of finite size, which a process accesses through a {@link Mount}. The public
 * methods inject outside events, such as a power failure or another program's writes, and take no
 * simulated time. As on Linux, a deleted file stays readable and keeps its space until it is
 * closed.
 */
public final class SimulatedDisk {
  private static final int BLOCK_BYTES = 4096;

  /** The length of a file, and how much of it is fsynced. */
  public record Length(long bytes, long syncedBytes) {}

  private final Device device;
  private final LongSupplier clockMillis;
  private final long capacityBytes;
  private final Directory root = new Directory();
  private final List<DiskChannel> open = new ArrayList<>();
  private Consumer<String> renameListener = _ -> {};
  private Consumer<Path> deletionListener = _ -> {};
  private long foreignBytes;
  private long usedBytes;
  private long minFreeBytes;

  public SimulatedDisk(Device device, LongSupplier clockMillis, long capacityBytes) {
    this.device = device;
    this.clockMillis = clockMillis;
    this.capacityBytes = inBlocks(capacityBytes);
    this.minFreeBytes = capacityBytes;
  }

  /** The disk behind a file system that {@link #mount} has returned. */
  public static SimulatedDisk of(FileSystem files) {
    return ((Mount) files).disk();
  }

  /** The files that are open through this mount, by the paths that they had when opened. */
  public List<String> pathsOpenIn(FileSystem files) {
    return open.stream().filter(each -> each.mount().equals(files)).map(DiskChannel::path).toList();
  }

  public Device device() {
    return device;
  }

  /** Adds a listener that gets the new name of each renamed file. */
  public void onRename(Consumer<String> listener) {
    renameListener = renameListener.andThen(listener);
  }

  /** Sets the listener that gets each file that a process is about to delete. */
  public void beforeDeletion(Consumer<Path> listener) {
    deletionListener = listener;
  }

  void deleting(Path path) {
    deletionListener.accept(path);
  }

  void renamed(String name) {
    recount();
    renameListener.accept(name);
  }

  /** Creates a file system view for one process. Closing the view closes that process's files. */
  public FileSystem mount() {
    return new Mount(this);
  }

  /** Returns a healthy disk without latency, which has a copy of the files as they are now. */
  public SimulatedDisk snapshot() {
    SimulatedDisk copy =
        new SimulatedDisk(new Device(new SplittableRandom(0), _ -> {}), clockMillis, capacityBytes);
    copy(root, copy.root);
    copy.recount();
    return copy;
  }

  /** Replaces all files with those of a {@link #snapshot}. No process may be running. */
  public void restore(SimulatedDisk snapshot) {
    List.copyOf(root.entries().keySet()).forEach(root::unlink);
    copy(snapshot.root, root);
    recount();
  }

  private static void copy(Directory from, Directory to) {
    from.entries()
        .forEach((name, inode) -> {
          switch (inode) {
            case RegularFile file -> {
              RegularFile same = new RegularFile();
              same.write(0, file.content(), file.modifiedMillis());
              same.beginSync().complete();
              to.link(name, same);
            }
            case Directory directory -> {
              Directory same = new Directory();
              copy(directory, same);
              to.link(name, same);
            }
          }
        });
    to.sync();
  }

  public long freeBytes() {
    return Math.max(0, capacityBytes - foreignBytes - usedBytes);
  }

  /** Returns the minimum free space since the previous call. */
  public long takeMinFreeBytes() {
    long min = Math.min(minFreeBytes, freeBytes());
    minFreeBytes = freeBytes();
    return min;
  }

  /** Simulates another program filling the disk until only {@code freeBytes} remain. */
  public void fillUpTo(long freeBytes) {
    foreignBytes = Math.max(0, capacityBytes - usedBytes - inBlocks(freeBytes));
    minFreeBytes = Math.min(minFreeBytes, freeBytes());
  }

  /** Releases the space taken by {@link #fillUpTo}. */
  public void freeForeignSpace() {
    foreignBytes = 0;
  }

  /**
   * Simulates a power failure, by discarding a random subset of the changes that were not fsynced.
   * No process may be running.
   */
  public void cutPower(RandomGenerator random) {
    root.cutPower(random);
    recount();
  }

  /** Creates an empty top-level directory, replacing any existing entry of that name. */
  public void format(String name) {
    root.link(name, new Directory());
    root.sync();
    recount();
  }

  /**
   * Lists the files in a directory with their lengths. Returns an empty map if the directory does
   * not exist.
   */
  public SortedMap<String, Length> list(String directory) {
    SortedMap<String, Length> files = new TreeMap<>();
    if (find(Path.of(directory)) instanceof Directory found) {
      found
          .entries()
          .forEach((name, inode) -> {
            if (inode instanceof RegularFile file) {
              files.put(name, new Length(file.size(), file.syncedSize()));
            }
          });
    }
    return files;
  }

  /** Returns the content of a file, or an empty array if it does not exist. */
  public byte[] read(String directory, String name) {
    return find(Path.of(directory, name)) instanceof RegularFile file
        ? file.content()
        : new byte[0];
  }

  /** As {@link #read}, but ignores changes to the file and its name that are not fsynced. */
  public byte[] readSynced(String directory, String name) {
    return find(Path.of(directory)) instanceof Directory found
            && found.syncedEntry(name) instanceof RegularFile file
        ? file.syncedContent()
        : new byte[0];
  }

  /**
   * Overwrites a sector of a file with garbage. Returns false if there is no fsynced sector.
   *
   * @param updatesMtime whether to update the modification time, as a write by another program
   *     would
   */
  public boolean corrupt(
      String directory, String name, boolean updatesMtime, RandomGenerator random) {
    if (!(find(Path.of(directory, name)) instanceof RegularFile file && file.corrupt(random))) {
      return false;
    }
    if (updatesMtime) {
      file.touch(nowMillis());
    }
    return true;
  }

  /**
   * Simulates memory pressure by evicting all clean pages from the page cache. Returns whether data
   * was lost. Data can be lost because a failed fsync may mark pages as clean without writing them
   * to disk.
   */
  public boolean evictPageCache() {
    return namedFiles().stream().filter(RegularFile::evict).count() > 0;
  }

  /** Removes a file, or a directory recursively. */
  public void remove(String directory, String name) {
    if (find(Path.of(directory)) instanceof Directory found) {
      found.unlink(name);
      recount();
    }
  }

  /** Returns the disk space used by files that are deleted but still open. */
  public long orphanedBytes() {
    return usedBytes - blocksOf(namedFiles());
  }

  @Nullable Inode find(Path path) {
    Inode at = root;
    for (Path name : path) {
      at = at instanceof Directory directory ? directory.entries().get(name.toString()) : null;
    }
    return at;
  }

  long nowMillis() {
    return clockMillis.getAsLong();
  }

  List<DiskChannel> openFiles() {
    return open;
  }

  void requireSpace() throws IOException {
    if (freeBytes() == 0) {
      throw new IOException("No space left on device");
    }
  }

  /** Writes as many bytes as fit on the disk. Throws if no byte fits. */
  int write(RegularFile file, ByteBuffer from, long position) throws IOException {
    long before = inBlocks(file.size());
    long room = before + freeBytes() - position;
    if (room <= 0) {
      throw new IOException("No space left on device");
    }
    byte[] bytes = new byte[(int) Math.min(from.remaining(), room)];
    from.get(bytes);
    file.write((int) position, bytes, nowMillis());
    usedBytes += inBlocks(file.size()) - before;
    minFreeBytes = Math.min(minFreeBytes, freeBytes());
    return bytes.length;
  }

  /** Recomputes the used space. Must be called whenever space may have been freed. */
  void recount() {
    Set<RegularFile> files = namedFiles();
    open.forEach(channel -> files.add(channel.file()));
    usedBytes = blocksOf(files);
  }

  private Set<RegularFile> namedFiles() {
    Set<RegularFile> files = new HashSet<>();
    root.collectFiles(files);
    return files;
  }

  private static long blocksOf(Set<RegularFile> files) {
    return files.stream().mapToLong(file -> inBlocks(file.size())).sum();
  }

  private static long inBlocks(long bytes) {
    return Math.ceilDiv(bytes, BLOCK_BYTES) * BLOCK_BYTES;
  }
}
