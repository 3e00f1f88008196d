package dev.millrace.engine.recovery;

import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.TypedNames;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.keyspace.SourceFacts;
import dev.millrace.engine.memory.KeyHashing;
import dev.millrace.engine.protocol.CommandLookup;
import dev.millrace.engine.protocol.KnownCommand;
import dev.millrace.engine.recovery.stream.UnsupportedCommandException;
import dev.millrace.engine.snapshot.RdbFormat;
import dev.millrace.engine.value.ModuleTypes;
import dev.millrace.engine.value.ValueFormatException;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An AOF written by redis-server: version 7's multi-part AOF in the AOF directory, or an older
 * single file in {@code dir}. It is only read; {@code RedisLogImport} decides what happens to it
 * afterwards.
 *
 * @param location the directory, or the single file
 * @param checkPath the path to pass to redis-check-aof
 * @param files the base, if any, and the incremental files, in order
 * @param bytes their total size
 */
public record RedisLog(Path location, Path checkPath, List<Path> files, long bytes) {
  private static final Logger LOG = LoggerFactory.getLogger(RedisLog.class);

  /**
   * Finds the AOF that redis-server would load.
   *
   * @return null if there is none, or it is Millrace's own
   * @throws IOException if redis-server would reject it; the message gives the reason and location
   */
  public static @Nullable RedisLog find(Config config) throws IOException {
    Path single = singleFile(config);
    if (single != null) {
      return of(single, single, List.of(single));
    }
    Path directory = config.persistence.logDirectory();
    String name = config.persistence.appendfilename.value();
    Path manifest = manifest(directory, name);
    if (isIn(directory, name)) {
      if (!Files.exists(manifest)) {
        throw new IOException(
            directory
                + " contains a redis-server AOF, but its manifest "
                + manifest.getFileName()
                + " is missing. Restore it from a backup, or move the directory away to"
                + " start without the AOF");
      }
      return fromManifest(config);
    }
    return null;
  }

  /**
   * Finds a single-file AOF written by Redis before version 7. Returns null if there is none, or if
   * a multi-part AOF exists in the AOF directory.
   *
   * <p>Redis 7 upgrades a single-file AOF by moving it into the AOF directory. An interrupted
   * upgrade can leave a temporary file there, or a manifest that lists only the old AOF. This
   * method ignores those leftovers.
   */
  public static @Nullable Path singleFile(Config config) throws IOException {
    Path directory = config.persistence.logDirectory();
    String name = config.persistence.appendfilename.value();
    Path single = config.persistence.directory().resolve(name);
    if (!Files.isRegularFile(single) || Files.size(single) == 0) {
      return null;
    }
    Path manifest = manifest(directory, name);
    boolean isListed =
        Files.exists(manifest)
            && !Files.exists(directory.resolve(name))
            && Files.readString(manifest, StandardCharsets.ISO_8859_1).lines().count() == 1
            && RedisManifest.read(manifest).files().equals(List.of(name));
    boolean isOther =
        Files.exists(manifest)
            || isIn(directory, name)
            || namesIn(directory).stream().anyMatch(RedisManifest::isMillraceFile);
    return isListed || !isOther ? single : null;
  }

  /**
   * Returns the AOF made of the files that the manifest lists. Unlike {@link #find}, it also
   * accepts files that Millrace wrote.
   */
  public static RedisLog fromManifest(Config config) throws IOException {
    Path directory = config.persistence.logDirectory();
    Path manifest = manifest(directory, config.persistence.appendfilename.value());
    List<String> files = RedisManifest.read(manifest).files();
    return of(directory, manifest, files.stream().map(directory::resolve).toList());
  }

  /** Whether the AOF in a directory was written by redis-server. */
  public static boolean isIn(Path directory, String logName) throws IOException {
    List<String> names = namesIn(directory);
    Path manifest = manifest(directory, logName);
    if (Files.exists(manifest)) {
      try {
        return !RedisManifest.read(manifest).files().stream()
            .allMatch(RedisManifest::isMillraceFile);
      } catch (IOException e) {
        return names.stream().noneMatch(RedisManifest::isMillraceFile);
      }
    }
    Pattern written = Pattern.compile(Pattern.quote(logName) + "\\.\\d+\\.(base|incr)\\.(rdb|aof)");
    return names.stream().noneMatch(RedisManifest::isMillraceFile)
        && names.stream().anyMatch(each -> written.matcher(each).matches());
  }

  private static Path manifest(Path directory, String logName) {
    return directory.resolve(logName + ".manifest");
  }

  private static List<String> namesIn(Path directory) throws IOException {
    if (!Files.exists(directory)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(file -> String.valueOf(file.getFileName())).toList();
    }
  }

  private static RedisLog of(Path location, Path checkPath, List<Path> files) throws IOException {
    long bytes = 0;
    for (Path file : files) {
      if (!Files.isRegularFile(file)) {
        throw new IOException(
            "Unable to obtain the AOF file "
                + file.getFileName()
                + " length. stat: No such file or directory. "
                + checkPath
                + " lists it: restore it from a backup");
      }
      bytes += Files.size(file);
    }
    return new RedisLog(location, checkPath, List.copyOf(files), bytes);
  }

  /**
   * Loads this AOF into an empty dataset, as redis-server does.
   *
   * @throws IOException if it is corrupt; the message gives the file, position and remedy
   */
  public void load(Config config, Dataset dataset, CommandTable commands, LoadProgress progress)
      throws IOException {
    long started = dataset.environment.nanoTime();
    LOG.info("loading the redis-server AOF {} ({} bytes)", location, bytes);
    if (files.contains(location) && !beginsWithRdb(location)) {
      OldRedis.warn("6.2 or earlier (its AOF is a single file)");
    }
    DatasetLoader loader = new DatasetLoader(config, dataset, commands, progress);
    loader.replay(
        lookup(commands),
        replay -> {
          replay.readAs(LogReplay.Origin.IMPORTED);
          Loading loading = new Loading(config, dataset, loader, progress, replay);
          for (Path file : files) {
            loading.load(file, file.equals(files.getLast()));
          }
          // Millrace writes all later commands.
          dataset.keyspace.sourceFacts(SourceFacts.NONE);
          LOG.info(
              "loaded {} keys from the base and {} commands from the AOF in {} ms",
              loading.keys,
              replay.commands(),
              (dataset.environment.nanoTime() - started) / 1_000_000);
        });
  }

  /**
   * Returns a lookup that accepts both the original command names and those set by {@code
   * rename-command}. This is needed because redis-server writes a renamed command to its AOF under
   * the new name.
   */
  private static CommandLookup lookup(CommandTable commands) {
    TypedNames typed = commands.typed();
    if (!typed.any()) {
      return commands;
    }
    return new CommandLookup() {
      @Override
      public @Nullable KnownCommand find(long nameAddress, int nameLength) {
        KnownCommand found = typed.find(nameAddress, nameLength);
        return found == null ? commands.find(nameAddress, nameLength) : found;
      }

      @Override
      public KeyHashing hashing() {
        return commands.hashing();
      }
    };
  }

  /** The state of one load across all files. */
  private final class Loading implements LoadProgress {
    private final Config config;
    private final Dataset dataset;
    private final DatasetLoader loader;
    private final LoadProgress progress;
    private final LogReplay replay;
    private long before;
    private long keys;
    private String baseVersion = "";

    Loading(
        Config config,
        Dataset dataset,
        DatasetLoader loader,
        LoadProgress progress,
        LogReplay replay) {
      this.config = config;
      this.dataset = dataset;
      this.loader = loader;
      this.progress = progress;
      this.replay = replay;
    }

    public void load(Path file, boolean last) throws IOException {
      long size = Files.size(file);
      // Each file starts in database 0 and has its own SELECTs.
      dataset.internal.select(0);
      long end;
      try {
        long rdb = beginsWithRdb(file) ? loadRdb(file) : 0;
        dataset.keyspace.sourceFacts(
            ModuleTypes.factsOf(new ConfiguredSource(config, baseVersion)));
        long replayed = replay.bytes();
        replay.onProgress(all -> progress.read(before + rdb + all - replayed));
        end = replay(file, size, rdb);
      } catch (UnsupportedCommandException e) {
        // The file is not corrupt, so do not recommend redis-check-aof.
        throw new IOException(
            "Cannot load the append only file "
                + file
                + ": "
                + e.getMessage()
                + ". The AOF is unchanged. Start the server that wrote it, run BGREWRITEAOF there so"
                + " that the AOF holds data instead of commands, and try again",
            e);
      } catch (IOException e) {
        if (ValueFormatException.isUnsupportedType(e)) {
          throw new IOException("Cannot load " + e.getMessage() + ". The AOF is unchanged", e);
        }
        throw new IOException(
            "Bad file format reading the append only file "
                + file
                + ": "
                + e.getMessage()
                + ". Make a backup of it, then use redis-check-aof --fix "
                + checkPath,
            e);
      }
      if (end < size) {
        handleTruncatedTail(file, end, size - end, last);
      }
      before += size;
    }

    private long loadRdb(Path file) throws IOException {
      DatasetLoader.LoadedRdb rdb = loader.loadBase(file, this);
      keys += rdb.loader().keysLoaded();
      OldRedis.warnIfWriterOf(rdb.loader().aux());
      baseVersion = rdb.loader().aux().getOrDefault("redis-ver", "");
      return rdb.bytes();
    }

    private long replay(Path file, long size, long from) throws IOException {
      if (from == size) {
        return size;
      }
      Path directory = Objects.requireNonNull(file.toAbsolutePath().getParent());
      String name = String.valueOf(file.getFileName());
      try (SegmentFile log = FileSegmentStore.existing(directory).openToRead(name);
          Arena arena = Arena.ofShared()) {
        return RedisLogFile.replay(replay, log.map(arena, size), from);
      }
    }

    private void handleTruncatedTail(Path file, long end, long lost, boolean last)
        throws IOException {
      if (last && config.persistence.aofLoadTruncated.value()) {
        LOG.warn(
            "the append only file {} ends in the middle of a command or transaction:"
                + " its last {} bytes, from offset {}, are ignored because"
                + " aof-load-truncated is yes",
            file,
            lost,
            end);
        return;
      }
      throw new IOException(
          "Unexpected end of file reading the append only file "
              + file
              + ": the command or transaction at offset "
              + end
              + " is incomplete"
              + (last ? "" : ", and this is not the last file")
              + ". Make a backup of it, then use redis-check-aof --fix "
              + checkPath
              + (last ? "; or set aof-load-truncated to yes and start again" : ""));
    }

    @Override
    public void read(long bytesOfFile) {
      progress.read(before + bytesOfFile);
    }

    @Override
    public void afterEach() {
      progress.afterEach();
    }
  }

  private static boolean beginsWithRdb(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
      ByteBuffer begin = ByteBuffer.allocate(RdbFormat.MAGIC_BYTES);
      while (begin.hasRemaining() && channel.read(begin) > 0) {
        // Keep reading, because one read may return fewer bytes than requested.
      }
      return RdbFormat.isMagic(begin.flip());
    }
  }
}
