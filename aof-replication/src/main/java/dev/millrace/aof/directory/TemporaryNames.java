package dev.millrace.aof.directory;

import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.resync.BaseIdentity;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The names of temporary files in an AOF directory. */
public final class TemporaryNames {
  /** The segment that is being compressed. */
  public static final String COMPRESSING = LogFiles.TEMPORARY_PREFIX + "compressing.zst";

  /** The segments that are being fetched: one arrives while the one before it is stored. */
  public static final List<String> FETCHING =
      List.of(
          LogFiles.TEMPORARY_PREFIX + "fetching.aof", LogFiles.TEMPORARY_PREFIX + "fetching-2.aof");

  private static final String PARTIAL_PREFIX = LogFiles.TEMPORARY_PREFIX + "partial-";
  private static final String PARTIAL_SUFFIX = ".rdb";

  private TemporaryNames() {}

  /** The name of the part of a base that a replica has received. */
  public static String ofPartial(BaseIdentity base) {
    return PARTIAL_PREFIX + base + PARTIAL_SUFFIX;
  }

  /** Parses the identity in a name from {@link #ofPartial}; null for any other name. */
  public static @Nullable BaseIdentity parsePartial(String name) {
    BaseIdentity base =
        name.startsWith(PARTIAL_PREFIX) && name.endsWith(PARTIAL_SUFFIX)
            ? BaseIdentity.tryParse(
                name.substring(PARTIAL_PREFIX.length(), name.length() - PARTIAL_SUFFIX.length()))
            : null;
    return base != null && ofPartial(base).equals(name) ? base : null;
  }

  public static boolean matches(String fileName) {
    return fileName.startsWith(LogFiles.TEMPORARY_PREFIX) || Manifest.isTemporary(fileName);
  }
}
