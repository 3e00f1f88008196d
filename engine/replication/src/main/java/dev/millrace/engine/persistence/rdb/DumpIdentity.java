package dev.millrace.engine.persistence.rdb;

import dev.millrace.backlog.ReplicationId;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes an RDB file by its aux fields, which survive a copy of the directory.
 *
 * @param id the replication ID at which it was saved, if it names one
 */
public record DumpIdentity(String fingerprint, @Nullable ReplicationId id, long offset) {
  /** Matches no file. */
  static final DumpIdentity NONE = new DumpIdentity("-", null, 0);

  /** The identity of the file with these aux fields. */
  public static DumpIdentity of(Map<String, String> aux) {
    byte[] fields = new TreeMap<>(aux).toString().getBytes(StandardCharsets.UTF_8);
    String offset = aux.getOrDefault("repl-offset", "");
    return new DumpIdentity(
        UUID.nameUUIDFromBytes(fields).toString(),
        ReplicationId.tryParse(aux.getOrDefault("repl-id", "")),
        offset.matches("\\d{1,18}") ? Long.parseLong(offset) : 0);
  }
}
