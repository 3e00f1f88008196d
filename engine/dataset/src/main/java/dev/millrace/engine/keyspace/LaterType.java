package dev.millrace.engine.keyspace;

import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The types that releases up to 0.3.0 lacked. A replica of theirs that skipped them still has their
 * values and commands in its AOF, where they must stay skipped: see {@link
 * SkippedData#withholdsLaterTypes}.
 */
public enum LaterType {
  TIME_SERIES("ts.", "TSDB-TYPE", "time-series"),
  CUCKOO("cf.", "MBbloomCF", "cuckoo-filters"),
  COUNT_MIN("cms.", "CMSk-TYPE", "count-min-sketches"),
  TOP_K("topk.", "TopK-TYPE", "top-k-lists"),
  T_DIGEST("tdigest.", "TDIS-TYPE", "t-digests");

  /** As an aux field or the argument of a PING, says that these types are applied from here on. */
  public static final String MARK = "millrace-later-types";

  private final String commandPrefix;
  private final String typeName;
  private final String feature;

  LaterType(String commandPrefix, String typeName, String feature) {
    this.commandPrefix = commandPrefix;
    this.typeName = typeName;
    this.feature = feature;
  }

  /** The name under which skipped commands are counted. */
  public String feature() {
    return feature;
  }

  /** The type of a lower-case command name, or null. */
  public static @Nullable LaterType ofCommand(String name) {
    return Stream.of(values())
        .filter(type -> name.startsWith(type.commandPrefix))
        .findAny()
        .orElse(null);
  }

  /** Whether this is the RDB name or the {@link #feature} of one of these types. */
  public static boolean isNamed(@Nullable String name) {
    return Stream.of(values())
        .anyMatch(type -> type.typeName.equals(name) || type.feature.equals(name));
  }
}
