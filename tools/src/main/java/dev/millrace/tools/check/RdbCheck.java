package dev.millrace.tools.check;

import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.keyspace.ExpiryMode;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.keyspace.SkippedData;
import dev.millrace.engine.offline.RdbFile;
import dev.millrace.engine.offline.ToolConfig;
import dev.millrace.engine.plugin.Plugins;
import dev.millrace.engine.recovery.PastDataset;
import dev.millrace.engine.snapshot.AbsentType;
import dev.millrace.engine.snapshot.KeyspaceLoader;
import dev.millrace.engine.snapshot.RdbEntry;
import dev.millrace.tools.terminal.Work;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Loads each key of an RDB file as a server would, measures it and discards it. */
final class RdbCheck {
  private final Dataset dataset;
  private final Keyspace keyspace;
  private final Report report;
  private final Map<String, Long> types = new TreeMap<>();
  private @Nullable RdbEntry current;
  private long dataBytes;
  private int databases;
  private int libraries;

  private RdbCheck(Dataset dataset, Report report) {
    this.dataset = dataset;
    this.keyspace = dataset.keyspace;
    this.report = report;
  }

  static void run(Path file, Report report) throws IOException {
    Config config =
        ToolConfig.with(
            List.of(
                "--databases",
                Integer.toString(RdbFile.DATABASES),
                "--" + SkippedData.DIRECTIVE,
                "yes"));
    try (RdbFile rdb = new RdbFile(file);
        PastDataset trial = new PastDataset(config, Plugins.load(), EvictionPolicy.NOEVICTION);
        Work _ = Work.begin("checking the file", 100, rdb::percentRead)) {
      new RdbCheck(trial.dataset(), report).read(rdb);
    }
    report.beyondFile(
        "the commands in use, directives, ACL users, cached scripts and the write rate");
    report.steps(Steps.RDB_FILE);
    report.next("restore", file.toString(), "--into", "HOST:PORT");
  }

  private void read(RdbFile rdb) throws IOException {
    keyspace.expiryMode(ExpiryMode.IGNORE);
    KeyspaceLoader loader =
        new KeyspaceLoader(keyspace)
            .forSurvey()
            .only(entry -> {
              current = entry;
              return true;
            })
            .afterEachKey(this::measureAndDiscard)
            .onFunctionLibrary(this::loadLibrary);
    int version = rdb.read(loader);
    report.describe("an RDB file of version " + version);
    if (version < BeforeRedis7.FIRST_LATER_RDB_VERSION) {
      BeforeRedis7.reportWayBack(report);
    }
    report.figure("keys", loader.keysLoaded());
    // A file of Millrace also records what an earlier load has left out.
    if (loader.hasSkipped()) {
      TypeScan.reportLacking(
          keyspace.skipped().lines().stream().map(RdbCheck::inWords).toList(), report);
    }
    report.count(Section.SUPPORTED, "types", "keys", types);
    if (libraries > 0) {
      report.add(Section.SUPPORTED, "functions", "libraries: " + libraries);
    }
    if (databases > new Config().server.databases.intValue()) {
      report.add(Section.SIZING, "databases", "set databases " + databases + " or more");
    }
    if (rdb.hasMoreData()) {
      report.add(Section.NOT_CHECKED, "commands", "the data after the RDB, as in an AOF");
    }
    Sizing.memory(dataBytes, "of keys and values in Millrace", report);
  }

  /** Rewords a line of {@link SkippedData#lines}. */
  private static String inWords(String line) {
    String named = line;
    for (AbsentType type : AbsentType.values()) {
      named = named.replace("type=" + type.label.replace(' ', '-'), "type=" + type.label);
    }
    return named
        .replaceFirst("^kind=marks,type=(\\w+)", "kind=keys,type=$1 marks")
        .replaceFirst("^kind=keys,type=(.*),count=(\\d+),examples=(.*)", "$1 ($2, such as $3)")
        .replaceFirst("^kind=module_data,type=ft_.*", "search indexes")
        .replaceFirst("^kind=module_data,type=([^,]*).*", "module data $1");
  }

  private void measureAndDiscard() {
    if (current == null) {
      return;
    }
    databases = Math.max(databases, current.database() + 1);
    Database database = keyspace.database(current.database());
    long hash = keyspace.hash(current.keyAddress(), current.keyLength());
    long entry = database.findIncludingExpired(current.keyAddress(), current.keyLength(), hash);
    current = null;
    if (entry != 0) {
      types.merge(keyspace.inspection().typeName(entry), 1L, Long::sum);
      dataBytes += keyspace.inspection().memoryUsage(entry);
      database.delete(entry, hash);
    }
    while (!keyspace.lazyFree().isIdle()) {
      keyspace.lazyFree().slice(Long.MAX_VALUE);
    }
  }

  private void loadLibrary(byte[] source) {
    try {
      dataset.loadLibrary(source);
      libraries++;
    } catch (CommandError refused) {
      report.add(Section.UNSUPPORTED, "functions", refused.reply());
    }
  }
}
