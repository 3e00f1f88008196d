package dev.millrace.engine.acl;

import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.keyspace.LaterType;
import dev.millrace.engine.pipeline.AbsentFeatures;
import java.util.Locale;
import java.util.Set;

/**
 * The commands of Redis and Valkey that Millrace lacks, and that their ACL and configuration files
 * may name.
 */
public final class AbsentCommands {
  private static final Set<String> NAMES =
      Set.of(
          """
          backup bitconvert bitrangeintarray bitroarop bless clusterscan himport saddex sexpire
          sexpireat sexpiretime sflush spersist spexpire spexpireat spexpiretime spttl sttl
          zmovemember acl|delrole acl|digest acl|getrole acl|roles acl|setrole client|import-source
          cluster|cancelslotmigrations cluster|getslotmigrations cluster|migrateslots config|info
          phcard phexists phget phgetall phlongest phmget phprefixes phscan
          """
              .split("\\s+"));

  private AbsentCommands() {}

  /** Whether a rule names one of them, as {@code backup|start} and {@code config|info} do. */
  public static boolean contains(String name, CommandTable table) {
    if (table.version().isRedis70()) {
      return false;
    }
    String folded = name.toLowerCase(Locale.ROOT);
    String command = folded.replaceFirst("[|].*", "");
    if (table.find(command) != null) {
      return table.find(folded) == null && NAMES.contains(folded);
    }
    return NAMES.contains(command)
        || AbsentFeatures.of(command) != null
        || LaterType.ofCommand(command) != null;
  }
}
