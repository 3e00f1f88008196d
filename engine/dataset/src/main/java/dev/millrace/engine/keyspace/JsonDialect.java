package dev.millrace.engine.keyspace;

import java.util.Locale;

/**
 * Identifies the JSON module that wrote a replication stream or an AOF. The modules propagate
 * commands verbatim, but interpret some commands differently. The commands that Millrace propagates
 * mean the same in every dialect.
 */
public enum JsonDialect {
  /**
   * It is not known which JSON module wrote the commands. A command that the modules interpret
   * differently therefore cannot be applied.
   */
  UNKNOWN,
  /**
   * Millrace's own dialect. It differs from {@link #REDIS} only in JSON.MSET and in the FPHA option
   * of JSON.SET. These two keep the behavior of Millrace 0.2.0, because no later release writes
   * them to a replication stream.
   */
  MILLRACE,
  /** RedisJSON 8.6 and later. Also used for commands from this server's own clients. */
  REDIS,
  /**
   * RedisJSON 8.0 to 8.4. It equals {@link #REDIS}, except that escape sequences in JSON paths are
   * read as in {@link #REDIS_STACK}.
   */
  REDIS_8_0,
  /** RedisJSON 2. */
  REDIS_STACK,
  /** valkey-json. */
  VALKEY;

  /**
   * The directive that sets the dialect when the master or AOF does not identify its JSON module.
   */
  public static final String DIRECTIVE = "json-source-dialect";

  /**
   * The name of an RDB aux field. The field gives the dialect of the commands that follow the RDB.
   * If it is absent, the dialect is {@link #MILLRACE}.
   */
  public static final String AUX = "millrace-json-dialect";

  /** Returns the dialect's name as used in the configuration, in INFO and in the RDB aux field. */
  public String configName() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /**
   * Returns the dialect with this name. An unrecognized name, perhaps from a newer release, gives
   * {@link #UNKNOWN}.
   */
  public static JsonDialect of(String name) {
    for (JsonDialect dialect : values()) {
      if (dialect.configName().equals(name)) {
        return dialect;
      }
    }
    return UNKNOWN;
  }
}
