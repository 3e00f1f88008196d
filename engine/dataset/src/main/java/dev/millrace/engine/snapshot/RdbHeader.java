package dev.millrace.engine.snapshot;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The aux fields at the start of an RDB file.
 *
 * @param redisVersion the emulated Redis release, for example {@code 7.0.15}
 * @param createdSeconds when the snapshot was taken, in Unix seconds
 * @param usedMemoryBytes memory in use at that time
 * @param replication the snapshot's replication position; null if not recorded
 * @param aofBase true for an AOF base file
 * @param extraFields additional fields, by name
 */
public record RdbHeader(
    String redisVersion,
    long createdSeconds,
    long usedMemoryBytes,
    @Nullable ReplicationPoint replication,
    boolean aofBase,
    Map<String, String> extraFields) {
  /** The name of the aux field that stores {@link #usedMemoryBytes}. */
  public static final String USED_MEMORY = "used-mem";

  /** The name of the aux field that stores {@code ShardState.slotRecord}. */
  public static final String SLOT_RECORD = "millrace-slots";

  /** The name of the aux field that stores {@code ShardState.sentKeys}. */
  public static final String SENT_KEYS = "millrace-sent-keys";

  /** Creates a header with only the standard Redis fields. */
  public RdbHeader(
      String redisVersion,
      long createdSeconds,
      long usedMemoryBytes,
      @Nullable ReplicationPoint replication,
      boolean aofBase) {
    this(redisVersion, createdSeconds, usedMemoryBytes, replication, aofBase, Map.of());
  }

  /** Returns a copy with one more field, which is written before the other extra fields. */
  public RdbHeader withFirstField(String name, String value) {
    Map<String, String> fields = new LinkedHashMap<>();
    fields.put(name, value);
    fields.putAll(extraFields);
    return new RdbHeader(
        redisVersion, createdSeconds, usedMemoryBytes, replication, aofBase, fields);
  }

  /**
   * A position in a replication stream.
   *
   * @param id the replication ID, 40 hex digits
   * @param offset the replication offset
   * @param selectedDatabase the database selected at that offset, or -1 if none yet
   * @param hasLocalWrites whether a writable replica's clients have changed the dataset too
   */
  public record ReplicationPoint(
      String id, long offset, int selectedDatabase, boolean hasLocalWrites) {

    /** Marks a dataset that lacks its master's older keys ({@code repl-sync-less}). */
    public static final String SYNC_LESS = "millrace-sync-less";

    /** The name of the aux field that stores {@link #hasLocalWrites}. */
    public static final String LOCAL_WRITES = "millrace-local-writes";

    /** Creates a replication position with {@link #hasLocalWrites} set to false. */
    public ReplicationPoint(String id, long offset, int selectedDatabase) {
      this(id, offset, selectedDatabase, false);
    }
  }
}
