package dev.millrace.engine.startup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigLoader;
import dev.millrace.engine.config.ServerArguments;
import dev.millrace.engine.persistence.AofSettings;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests whether startup loads the AOF or the RDB file when {@code appendonly} is not configured.
 */
class LeftoverLogTest {
  private static final long AOF_MTIME = 1_700_000_000;
  private static final String FOREIGN = "f".repeat(40);

  @TempDir private Path directory = Path.of("");

  private Config configured(String... more) throws Exception {
    List<String> arguments =
        Stream.concat(Stream.of("--dir", directory.toString()), Stream.of(more)).toList();
    Config config = new Config();
    new ConfigLoader(config, "test")
        .load(ServerArguments.parse(arguments), InputStream.nullInputStream());
    return config;
  }

  private void redisLog(String name) throws IOException {
    Path file = directory.resolve(name);
    Files.createDirectories(file.resolveSibling(""));
    Files.writeString(file, "*1\r\n$4\r\nPING\r\n");
    Files.setLastModifiedTime(file, FileTime.from(AOF_MTIME, TimeUnit.SECONDS));
  }

  /**
   * Writes an empty RDB file with the given save time, replication ID and offset in its aux fields.
   */
  private void rdb(long savedSeconds, String id, long offset) throws IOException {
    ByteArrayOutputStream rdb = new ByteArrayOutputStream();
    rdb.writeBytes("REDIS0010".getBytes(StandardCharsets.US_ASCII));
    String[] aux = {
      "ctime", Long.toString(savedSeconds), "repl-id", id, "repl-offset", Long.toString(offset)
    };
    for (int i = 0; i < aux.length; i++) {
      if (i % 2 == 0) {
        rdb.write(0xFA);
      }
      rdb.write(aux[i].length());
      rdb.writeBytes(aux[i].getBytes(StandardCharsets.US_ASCII));
    }
    rdb.write(0xFF);
    rdb.writeBytes(new byte[8]);
    Files.write(directory.resolve("dump.rdb"), rdb.toByteArray());
  }

  private List<String> fileNames() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(file -> file.getFileName().toString().replaceAll("\\d+$", "")).toList();
    }
  }

  @Test
  void shouldPreferANewerRdbFileAndRenameTheAof() throws Exception {
    for (String log : List.of("appendonlydir/appendonly.aof.1.incr.aof", "appendonly.aof")) {
      redisLog(log);
      rdb(AOF_MTIME + 1, FOREIGN, 14);
      LeftoverLog.renameIfStale(Environment.SYSTEM, configured());
      String place = log.replaceAll("/.*", "");
      assertThat(fileNames()).contains(place + ".old-").doesNotContain(place);
    }
  }

  @Test
  void shouldKeepTheAofIfTheRdbIsNotNewerOrIfAppendonlyIsYes() throws Exception {
    redisLog("appendonlydir/appendonly.aof.1.incr.aof");
    // Startup uses the save time stored in the RDB, not the file's modification time.
    rdb(AOF_MTIME, FOREIGN, 14);
    LeftoverLog.renameIfStale(Environment.SYSTEM, configured());
    rdb(AOF_MTIME + 1000, FOREIGN, 14);
    LeftoverLog.renameIfStale(Environment.SYSTEM, configured("--appendonly", "yes"));
    assertThat(fileNames()).containsExactlyInAnyOrder("appendonlydir", "dump.rdb");
  }

  @Test
  void shouldKeepTheAofIfTheNewerRdbHasNoAdditionalWrites() throws Exception {
    Config config = configured();
    ReplicationId id;
    try (SegmentedLog log = AofSettings.open(Environment.SYSTEM, config)) {
      id = log.history().id();
    }
    long later = System.currentTimeMillis() / 1000 + 1000;
    rdb(later, id.toString(), 0);
    LeftoverLog.renameIfStale(Environment.SYSTEM, config);
    assertThat(fileNames()).contains("appendonlydir");
    // This RDB has a higher offset than the AOF, so it was saved while the AOF was off. Startup
    // must therefore prefer the RDB.
    rdb(later, id.toString(), 1);
    LeftoverLog.renameIfStale(Environment.SYSTEM, config);
    assertThat(fileNames()).doesNotContain("appendonlydir");
    // Without an RDB file, the AOF is always kept.
    Files.delete(directory.resolve("dump.rdb"));
    redisLog("appendonlydir/appendonly.aof.1.incr.aof");
    LeftoverLog.renameIfStale(Environment.SYSTEM, config);
    assertThat(fileNames()).contains("appendonlydir");
  }

  @Test
  void shouldCompareRdbAndAofTimestampsWithMillisecondPrecision() throws Exception {
    Config config = configured();
    AofSettings.open(Environment.SYSTEM, config).close();
    Path rdb = Files.createFile(directory.resolve("dump.rdb"));
    Instant saved = Files.readAttributes(rdb, BasicFileAttributes.class).creationTime().toInstant();
    rdb(saved.getEpochSecond(), FOREIGN, 14);
    Files.setLastModifiedTime(rdb, FileTime.from(saved));

    setAofTime(saved.plusMillis(1));
    LeftoverLog.renameIfStale(Environment.SYSTEM, config);
    assertThat(fileNames()).contains("appendonlydir");

    setAofTime(saved.minusMillis(1));
    LeftoverLog.renameIfStale(Environment.SYSTEM, config);
    assertThat(fileNames()).doesNotContain("appendonlydir");
  }

  private void setAofTime(Instant written) throws IOException {
    try (Stream<Path> files = Files.list(directory.resolve("appendonlydir"))) {
      for (Path file : files.toList()) {
        Files.setLastModifiedTime(file, FileTime.from(written));
      }
    }
  }
}
