package dev.millrace.engine.admin.info;

import dev.millrace.engine.command.RedisModuleName;
import dev.millrace.engine.config.Config;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Sorts the INFO sections supplied by the subsystems into Redis 7.0's order. Fields that do not
 * apply to Millrace, such as fork statistics, are reported as 0 so that INFO parsers still find
 * them.
 */
public final class InfoSections {
  private static final List<String> WITH_DATA =
      List.of(
          "server",
          "clients",
          "memory",
          "persistence",
          "stats",
          "replication",
          "cpu",
          "hotkeys",
          "modules",
          "commandstats",
          "errorstats",
          "latencystats",
          "cluster",
          "keyspace");
  private static final List<String> WITHOUT_DATA = List.of("server", "clients", "stats", "cpu");

  private InfoSections() {}

  /**
   * Returns the INFO sections for this server mode, in order. Adds the CPU, Modules and Cluster
   * sections to those given.
   */
  public static List<InfoSection> inOrder(
      Config config, List<RedisModuleName> modules, List<InfoSection> supplied) {
    List<InfoSection> all = new ArrayList<>(supplied);
    all.add(CpuInfo.section());
    all.add(
        InfoSection.of(
            "Modules", out -> modules.forEach(module -> out.field("module", describe(module)))));
    all.add(
        InfoSection.of(
            "Cluster", out -> out.field("cluster_enabled", config.cluster.enabled.value())));
    List<String> order = config.mode().hasDataset() ? WITH_DATA : WITHOUT_DATA;
    all.removeIf(section -> !order.contains(section.name()));
    all.sort(Comparator.comparingInt(section -> order.indexOf(section.name())));
    return List.copyOf(all);
  }

  private static String describe(RedisModuleName module) {
    return "name="
        + module.name()
        + ",ver="
        + module.version()
        + ",api=1,filters=0,usedby=[],using=[],options=[]";
  }
}
