package dev.millrace.engine.admin.info;

import dev.millrace.engine.config.RedisVersion;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Keyspace;

/**
 * The Keyspace section of INFO.
 *
 * <p>Owned by: executor thread.
 */
public record KeyspaceInfo(Keyspace keyspace, RedisVersion version) {
  public InfoSection section() {
    return InfoSection.of("Keyspace", this::write);
  }

  private void write(InfoWriter out) {
    for (int i = 0; i < keyspace.databases(); i++) {
      Database database = keyspace.database(i);
      long keys = keyspace.visibleSize(database);
      if (keys > 0) {
        out.field(
            "db" + i,
            "keys="
                + keys
                + ",expires="
                + database.expiring()
                + ",avg_ttl="
                + database.averageTtlMillis()
                + subexpiry(database));
      }
    }
  }

  /**
   * Formats the {@code subexpiry} field. It is omitted when 0, because some scripts expect {@code
   * avg_ttl} to end the line.
   */
  private String subexpiry(Database database) {
    long hashes = database.withExpiringFields();
    return version.isRedis70() || hashes == 0 ? "" : ",subexpiry=" + hashes;
  }
}
