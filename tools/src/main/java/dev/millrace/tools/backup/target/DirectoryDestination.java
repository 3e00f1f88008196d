package dev.millrace.tools.backup.target;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.millrace.aof.files.BackupMark;
import dev.millrace.aof.files.DirectoryLock;
import dev.millrace.aof.files.PrivateFiles;
import dev.millrace.tools.aof.BackupOwner;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.DirectoryLocation;
import dev.millrace.tools.aof.ShardList;
import dev.millrace.tools.restore.SlotHistory;
import dev.millrace.tools.store.DirectoryOwner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A backup's directory. */
public final class DirectoryDestination implements Destination {
  /** How the names of a backup's entries begin. */
  private static final List<String> ENTRIES =
      List.of(
          Branch.DIRECTORY,
          DirectoryLocation.UNFINISHED,
          BackupOwner.FILE,
          BackupMark.FILE,
          ShardList.FILE,
          ShardList.REPLACED,
          SlotHistory.FILE,
          "shard-");

  private final Path path;
  private @Nullable DirectoryLock lock;

  private DirectoryDestination(Path path) {
    this.path = path;
  }

  public static DirectoryDestination open(Path path) throws IOException {
    if (Files.isDirectory(path) && new DirectoryLocation(path).isBranch()) {
      throw new IOException(
          path
              + " holds the files of an AOF or a backup. To continue a backup, name the directory"
              + " above it");
    }
    if (!DirectoryOwner.isRootsAlone(path)) {
      DirectoryOwner.becomeForAof(
          path.resolve(Branch.DIRECTORY), name -> ENTRIES.stream().anyMatch(name::startsWith));
    }
    return new DirectoryDestination(path);
  }

  @Override
  public void acquire(Admission admission) throws IOException {
    PrivateFiles.createDirectory(path);
    var _ = admission.decide();
    // A server or version 0.2.0 of the backup tool may be using these files. Both lock only the AOF
    // directory, so test that lock before taking our own.
    BackupDirectory.lock(path.resolve(Branch.DIRECTORY)).close();
    lock = BackupDirectory.lock(path.resolve(BackupOwner.FILE));
  }

  @Override
  public DirectoryLocation stored() {
    return new DirectoryLocation(path);
  }

  @Override
  public void save(String shard, String name, String text) throws IOException {
    new DirectoryLocation(path.resolve(shard)).write(name, text.getBytes(UTF_8));
  }

  @Override
  public List<ShardList.Shard> shards() throws IOException {
    return ShardList.read(path);
  }

  @Override
  public void saveShards(List<ShardList.Shard> shards) throws IOException {
    ShardList.write(path, shards);
  }

  @Override
  public BackupTarget target(String shard, Consumer<String> report) {
    return new BackupDirectory(path.resolve(shard), report);
  }

  @Override
  public void close() throws IOException {
    if (lock != null) {
      lock.close();
    }
  }

  @Override
  public String toString() {
    return path.toString();
  }
}
