package dev.millrace.tools.aof;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.millrace.aof.directory.TemporaryNames;
import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.files.PrivateFiles;
import dev.millrace.aof.ledger.LedgerRecord;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A data directory, a backup's directory, or one AOF directory. */
public record DirectoryLocation(Path path) implements Location {
  /** The name prefix of an incomplete file or directory. */
  public static final String UNFINISHED = "unfinished-";

  /** The text in a directory name that marks a {@link Branch} as no longer being written. */
  public static final String ENDED = "-up-to-";

  @Override
  public String name() {
    return String.valueOf(path.getFileName());
  }

  @Override
  public String address() {
    return path.toString();
  }

  @Override
  public @Nullable String text(String name) throws IOException {
    Path file = path.resolve(name);
    return Files.isRegularFile(file) ? new String(Files.readAllBytes(file), UTF_8) : null;
  }

  /** Replaces a small file atomically and durably. */
  public void write(String name, byte[] content) throws IOException {
    Path temporary = PrivateFiles.createDirectory(path).resolve(UNFINISHED + name);
    Files.write(
        temporary,
        content,
        StandardOpenOption.CREATE,
        StandardOpenOption.TRUNCATE_EXISTING,
        StandardOpenOption.SYNC);
    Files.move(temporary, path.resolve(name), StandardCopyOption.ATOMIC_MOVE);
    FileSegmentStore.syncDirectory(path);
  }

  @Override
  public Location resolve(String shard) {
    return new DirectoryLocation(path.resolve(shard));
  }

  @Override
  public boolean exists() {
    return Files.exists(path);
  }

  @Override
  public boolean holdsDataset() throws IOException {
    return exists() && !branches().isEmpty();
  }

  @Override
  public List<ShardList.Shard> shards() throws IOException {
    return ShardList.read(path);
  }

  @Override
  public Timeline timeline() throws IOException {
    return LiveFiles.retrying(this::readTimeline);
  }

  private Timeline readTimeline() throws IOException {
    List<DirectoryBranch> found = Files.isDirectory(path) && !isBranch() ? branches() : List.of();
    return new Timeline(
        name(),
        found.isEmpty()
            ? List.of(new DirectoryBranch(LogDirectory.find(path)))
            : List.copyOf(found));
  }

  /** Whether this directory holds segment files directly, as opposed to in subdirectories. */
  public boolean isBranch() throws IOException {
    return LogDirectory.holdsLog(path);
  }

  /**
   * Returns the {@link Branch} in each subdirectory, oldest first; empty if there are several
   * unrelated AOFs.
   */
  public List<DirectoryBranch> branches() throws IOException {
    record Dated(DirectoryBranch branch, long millis) {}
    List<Dated> ended = new ArrayList<>();
    List<DirectoryBranch> current = new ArrayList<>();
    try (DirectoryStream<Path> subdirectories =
        Files.newDirectoryStream(path, Files::isDirectory)) {
      for (Path directory : subdirectories) {
        String name = String.valueOf(directory.getFileName());
        if (isIgnored(name) || !LogDirectory.holdsLog(directory)) {
          continue;
        }
        DirectoryBranch branch = new DirectoryBranch(LogDirectory.find(directory));
        if (!name.contains(ENDED)) {
          current.add(branch);
        } else if (branch.kind() == Branch.Kind.BACKUP) {
          ended.add(new Dated(branch, branch.identity()));
        } else {
          ended.add(
              new Dated(
                  branch,
                  branch.inspector().records().stream()
                      .mapToLong(LedgerRecord::millis)
                      .min()
                      .orElse(0)));
        }
      }
    }
    if (current.size() > 1) {
      return List.of();
    }
    ended.sort(Comparator.comparingLong(Dated::millis));
    // The current branch should be the newest one. If it is not, ignore it: it is a leftover from
    // copying the backup while the backup was running.
    current.removeIf(stale ->
        stale.identity() != 0
            && ended.stream().anyMatch(one -> one.branch.identity() > stale.identity()));
    return Stream.concat(ended.stream().map(Dated::branch), current.stream()).toList();
  }

  /**
   * Whether to skip an entry: it is unfinished, it is an AOF of Redis that a server has converted,
   * or it is {@code lost+found}, which only root can read.
   */
  static boolean isIgnored(String name) {
    return name.startsWith(UNFINISHED) || name.contains(".redis-") || name.equals("lost+found");
  }

  /** The total size of all files in the directory tree, excluding unfinished ones. */
  @Override
  public long bytes() throws IOException {
    long bytes = 0;
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(path)) {
      for (Path entry : entries) {
        String name = String.valueOf(entry.getFileName());
        if (!isIgnored(name) && TemporaryNames.parsePartial(name) == null) {
          bytes +=
              Files.isDirectory(entry)
                  ? new DirectoryLocation(entry).bytes()
                  : entry.toFile().length();
        }
      }
    }
    return bytes;
  }
}
