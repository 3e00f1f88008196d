package dev.millrace.engine.keyspace;

import java.util.Locale;

/**
 * The JSON module that wrote a replication stream or an AOF. Modules propagate commands as they
 * came, and give some of them different meanings. What Millrace propagates means the same in all.
 */
public enum JsonDialect {
  /** A command on which the dialects differ cannot be applied. */
  UNKNOWN,
  /** As {@link #REDIS}, but with the FPHA and JSON.MSET of release 0.2.0, which propagated them. */
  MILLRACE,
  /** RedisJSON from 8.6 on, and the clients of this server. */
  REDIS,
  /** RedisJSON 8.0 to 8.4: as {@link #REDIS}, but with the path escapes of {@link #REDIS_STACK}. */
  REDIS_8_0,
  /** RedisJSON 2. */
  REDIS_STACK,
  /** valkey-json. */
  VALKEY;

  /** The directive for a source that does not name its module. */
  public static final String DIRECTIVE = "json-source-dialect";

  /**
   * The RDB aux field with the dialect of the stream after the file; without it, {@link #MILLRACE}.
   */
  public static final String AUX = "millrace-json-dialect";

  /** Its name in the directive, in INFO and in the aux field. */
  public String word() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** The dialect of that name, which a later release may have added. */
  public static JsonDialect of(String word) {
    for (JsonDialect dialect : values()) {
      if (dialect.word().equals(word)) {
        return dialect;
      }
    }
    return UNKNOWN;
  }
}
