package dev.millrace.tools.restore;

import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.integrity.SuspectCommands;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.client.RequestWriter;
import dev.millrace.engine.keyspace.SkippedData;
import dev.millrace.engine.offline.BaseSurvey;
import dev.millrace.engine.offline.KeySelection;
import dev.millrace.engine.offline.PastKeys;
import dev.millrace.engine.offline.RestoredManifest;
import dev.millrace.engine.offline.StreamCheck;
import dev.millrace.engine.recovery.WriteTimesFile;
import dev.millrace.tools.aof.Background;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.DirectoryLocation;
import dev.millrace.tools.aof.RestorePoint;
import dev.millrace.tools.store.LocalFiles;
import dev.millrace.tools.terminal.Work;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes a {@link RestorePoint} as a data directory from which a server can start.
 *
 * <p>The directory normally has no ledger records, which is where a server stores its replication
 * IDs. The restored server therefore takes a new ID (law L5). The exception is a {@link
 * NewReplica}: it gets a ledger, because it needs its master's ID for a partial resync.
 */
public final class RestoredDirectory {
  /** Keys to delete from the restored dataset. */
  @FunctionalInterface
  public interface ExcludedKeys {
    void forEach(PastKeys.Reader reader) throws IOException;
  }

  /** The files of an AOF directory. */
  @FunctionalInterface
  interface Content {
    void writeTo(FileSegmentStore store) throws IOException;
  }

  private RestoredDirectory() {}

  /**
   * Throws if the backup contains an unsupported command. Without this check, the restored server
   * would skip the command with only a warning, and then serve wrong data. A base with unsupported
   * data gets only a note, because a server can be told to skip that data.
   */
  static void requireSupported(RestorePoint point, Consumer<String> notes) throws IOException {
    try (StreamCheck check = new StreamCheck();
        Work work = Work.begin("checking the commands", point.parts())) {
      for (int part = 0; part < point.parts(); part++) {
        point.read(part, check);
        work.advance(1);
      }
    }
    Branch.Base base = point.base();
    if (base != null) {
      SkippedData skipped = new SkippedData();
      point.branch().auxFields(base).forEach(skipped::restore);
      if (skipped.hasUnsupportedTypes()) {
        notes.accept(
            "the base lacks data that a Millrace server had skipped: "
                + String.join("; ", skipped.lines()));
      }
    }
    if (base != null && !SourceProgram.isMillrace(point.branch().auxFields(base))) {
      String unsupported = BaseSurvey.of(point.baseFile()).unsupported();
      if (!unsupported.isEmpty()) {
        notes.accept(
            "the base has data that Millrace does not support (%s), which a server refuses or, with %s yes, leaves out. %s"
                .formatted(unsupported, SkippedData.DIRECTIVE, RedisDirectory.HINT));
      }
    }
  }

  /**
   * Writes the data directory.
   *
   * @param keepExpired whether to keep the keys that have expired since the restore point, by
   *     removing their TTL
   * @param excluded the keys to omit; must be empty when seeding a replica
   * @param master the master's replication ID when seeding a replica; otherwise null
   * @return the options that a server needs to find the AOF, if its directory or file name is not
   *     the default
   */
  public static String write(
      RestorePoint point,
      Path data,
      boolean keepExpired,
      ExcludedKeys excluded,
      @Nullable ReplicationId master)
      throws IOException {
    String name = point.branch().directoryName();
    String logName = point.branch().logName();
    long baseBytes = point.base() == null ? 0 : point.base().bytes();
    try (Work work = Work.begin("writing the new directory", baseBytes + point.streamBytes())) {
      create(data, name, store -> fill(store, point, keepExpired, excluded, master, work));
    }
    return (name.equals(Branch.DIRECTORY) ? "" : " --appenddirname " + name)
        + (logName.equals("appendonly.aof") ? "" : " --appendfilename " + logName);
  }

  /** Creates the AOF directory {@code name} in {@code data}, completely or not at all. */
  static void create(Path data, String name, Content content) throws IOException {
    Files.createDirectories(data);
    // Use a temporary name, so that no server loads an incomplete AOF.
    Path unfinished = data.resolve(DirectoryLocation.UNFINISHED + name);
    if (Files.exists(unfinished)) {
      LocalFiles.delete(unfinished);
    }
    try {
      content.writeTo(new FileSegmentStore(unfinished));
      Files.move(unfinished, data.resolve(name), StandardCopyOption.ATOMIC_MOVE);
      FileSegmentStore.syncDirectory(data);
    } catch (IOException e) {
      throw LocalFiles.withPath(data, e);
    } finally {
      if (Files.exists(unfinished)) {
        LocalFiles.delete(unfinished);
      }
    }
  }

  private static void fill(
      FileSegmentStore store,
      RestorePoint point,
      boolean keepExpired,
      ExcludedKeys excluded,
      @Nullable ReplicationId master,
      Work work)
      throws IOException {
    Manifest manifest = Manifest.EMPTY;
    List<Background> fsyncs = new ArrayList<>();
    Branch.Base base = point.base();
    if (base != null) {
      BaseName baseName = new BaseName(base.offset());
      point.branch().copy(base, store.path(baseName.fileName()));
      fsyncs.add(Background.start(store.directory(), () -> store.sync(baseName.fileName())));
      work.advance(base.bytes());
      manifest = manifest.withBase(baseName);
    }
    for (Branch.Segment segment : point.segments()) {
      try (FileChannel copy =
          FileChannel.open(
              store.path(segment.fileName()),
              StandardOpenOption.CREATE_NEW,
              StandardOpenOption.WRITE)) {
        point.branch().copy(segment.start(), segment.end(), copy);
        if (segment.equals(point.segments().getLast())) {
          OutputStream out = new BufferedOutputStream(Channels.newOutputStream(copy));
          excluded.forEach(key -> append(out, "UNLINK", key));
          if (keepExpired) {
            persistExpired(point, out);
          }
          out.flush();
        }
      }
      fsyncs.add(Background.start(store.directory(), () -> store.sync(segment.fileName())));
      work.advance(segment.end() - segment.start());
      manifest = manifest.plus(new SegmentName(segment.start()));
    }
    for (Background fsync : fsyncs) {
      fsync.await();
    }
    SuspectCommands.mark(
        store,
        point.branch().suspectOffsets().stream().filter(doubt -> doubt < point.offset()).toList());
    RestoredManifest.completed(store, manifest).write(store, point.branch().logName());
    if (master != null) {
      NewReplica.writeLedger(store, master, point.offset());
    }
    new WriteTimesFile(store.directory())
        .copy(point, point.segments().getFirst().start(), point.offset());
  }

  private static void persistExpired(RestorePoint point, OutputStream out) throws IOException {
    try (PastKeys keys = point.load(KeySelection.all())) {
      long now = System.currentTimeMillis();
      keys.forEach(key -> {
        if (key.isExpiredAt(now) && point.wasAlive(key)) {
          append(out, "PERSIST", key);
        }
      });
    }
  }

  private static void append(OutputStream out, String command, PastKeys.PastKey key)
      throws IOException {
    Charset bytes = StandardCharsets.ISO_8859_1;
    out.write(RequestWriter.encode(bytes, List.of("SELECT", Integer.toString(key.database()))));
    out.write(RequestWriter.encode(bytes, List.of(command, new String(key.name(), bytes))));
  }
}
