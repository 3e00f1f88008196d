package dev.millrace.tools.aof;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Reads and writes the file {@code shards} in the backup of a cluster. Each {@link Shard} has its
 * own subdirectory in the backup, and one line in this file:
 *
 * <pre>
 *   name  absent-until  gone-since  node-id,node-id
 * </pre>
 */
public final class ShardList {
  /** The file name. */
  public static final String FILE = "shards";

  /**
   * The name of the file that records when the backup switched to a different cluster. Each line
   * holds the time of one switch, in Unix milliseconds.
   */
  public static final String REPLACED = "replaced";

  /**
   * A master with its replicas. Times are in Unix milliseconds.
   *
   * @param absentUntil the last time at which the backup process saw the cluster without this
   *     shard; 0 if the shard was there from the start
   * @param goneSince the time at which the backup process noticed that the shard had lost all its
   *     slots; 0 while it has slots
   */
  public record Shard(String name, long absentUntil, long goneSince, Set<String> nodes) {
    /** Whether the shard has left the cluster. */
    public boolean isGone() {
      return goneSince != 0;
    }

    /** Whether the shard may have had keys at the given time. */
    public boolean existedAt(long millis) {
      return millis > absentUntil && (!isGone() || millis < goneSince);
    }
  }

  private ShardList() {}

  /**
   * Reads the shard list. Returns an empty list if the directory is not the backup of a cluster.
   */
  public static List<Shard> read(Path data) throws IOException {
    Path file = data.resolve(FILE);
    return Files.isRegularFile(file) ? parse(Files.readAllBytes(file), file.toString()) : List.of();
  }

  /**
   * Returns one message for each switch of the backup to a different cluster, up to the given time.
   * For example, an operator restores into a new cluster and then backs that cluster up to the same
   * place.
   */
  public static List<String> replacementsUpTo(Location backup, long millis) throws IOException {
    return Objects.requireNonNullElse(backup.text(REPLACED), "")
        .lines()
        .filter(line -> line.matches("\\d{1,15}"))
        .map(Long::parseLong)
        .filter(time -> time <= millis)
        .map(time ->
            "a cluster of other nodes replaced all shards at "
                + Moment.of(time)
                + ". To get their data, restore to a time that `backup status` shows for them")
        .toList();
  }

  /** Parses the file's content; {@code file} is used in error messages. */
  public static List<Shard> parse(byte[] content, String file) throws IOException {
    List<Shard> shards = new ArrayList<>();
    for (String line : new String(content, StandardCharsets.UTF_8).lines().toList()) {
      if (!line.matches("shard-\\w+ \\d{1,15} \\d{1,15} [\\w,]*")) {
        throw new IOException(file + " is corrupt: " + line);
      }
      String[] words = line.split(" ", -1);
      shards.add(
          new Shard(
              words[0],
              Long.parseLong(words[1]),
              Long.parseLong(words[2]),
              new TreeSet<>(List.of(words[3].split(",", -1)))));
    }
    return shards;
  }

  /** Replaces the file atomically. */
  public static void write(Path data, List<Shard> shards) throws IOException {
    new DirectoryLocation(data).write(FILE, encode(shards));
  }

  /** Encodes the shards as the content of the {@code shards} file. */
  public static byte[] encode(List<Shard> shards) {
    return shards.stream()
        .map(shard ->
            shard.name
                + " "
                + shard.absentUntil
                + " "
                + shard.goneSince
                + " "
                + String.join(",", shard.nodes)
                + "\n")
        .collect(Collectors.joining())
        .getBytes(StandardCharsets.UTF_8);
  }
}
