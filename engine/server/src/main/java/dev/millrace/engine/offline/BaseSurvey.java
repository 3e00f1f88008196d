package dev.millrace.engine.offline;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.plugin.Plugins;
import dev.millrace.engine.recovery.PastDataset;
import dev.millrace.engine.snapshot.KeyspaceLoader;
import dev.millrace.engine.snapshot.RdbFormatException;
import dev.millrace.engine.snapshot.RdbReader;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What one pass over a verified base finds, without keeping any value. The pass ends early at a
 * value whose length cannot be told.
 *
 * @param aux the aux fields, including unfinished slot imports
 * @param highestDatabase the highest database that has a key, or 0
 * @param unsupported describes the data that Millrace cannot load; empty if there is none
 * @param keyBySlot the name of one key in each hash slot that has any
 */
public record BaseSurvey(
    Map<String, String> aux,
    int highestDatabase,
    String unsupported,
    Map<Integer, byte[]> keyBySlot) {
  /**
   * Reads a base.
   *
   * @param base null for an empty dataset
   */
  public static BaseSurvey of(@Nullable Path base) throws IOException {
    if (base == null) {
      return new BaseSurvey(Map.of(), 0, "", Map.of());
    }
    Config config = ToolConfig.with(List.of("--databases", Integer.toString(RdbFile.DATABASES)));
    try (PastDataset scratch = new PastDataset(config, Plugins.load(), EvictionPolicy.NOEVICTION);
        FileChannel file = FileChannel.open(base);
        RdbReader reader = new RdbReader(file, RdbFile.DATABASES, false)) {
      Keyspace keyspace = scratch.dataset().keyspace;
      keyspace.skipped().allow(true);
      IntSummaryStatistics databases = new IntSummaryStatistics();
      Map<Integer, byte[]> keyBySlot = new HashMap<>();
      KeyspaceLoader loader =
          new KeyspaceLoader(keyspace)
              .only(entry -> {
                databases.accept(entry.database());
                keyBySlot.computeIfAbsent(
                    SlotHashing.slot(entry.keyAddress(), entry.keyLength()), _ -> entry.key());
                return false;
              });
      String unsupported;
      try {
        reader.read(loader);
        unsupported = loader.hasSkipped() ? String.join("; ", keyspace.skipped().lines()) : "";
      } catch (RdbFormatException e) {
        unsupported = String.valueOf(e.getMessage());
      }
      return new BaseSurvey(loader.aux(), Math.max(0, databases.getMax()), unsupported, keyBySlot);
    }
  }
}
