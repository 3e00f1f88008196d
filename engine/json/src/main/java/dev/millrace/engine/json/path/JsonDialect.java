package dev.millrace.engine.json.path;

import dev.millrace.engine.keyspace.SourceFacts;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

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

  private static final Map<String, JsonDialect> BY_FACT =
      Stream.of(values()).collect(Collectors.toMap(JsonDialect::fact, dialect -> dialect));

  /** The dialect's value in INFO and in the RDB aux field; empty for {@link #MILLRACE}. */
  public String fact() {
    return this == MILLRACE ? "" : name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /**
   * Returns the dialect of a stream. An unrecognized name, perhaps from a newer release, gives
   * {@link #UNKNOWN}.
   */
  public static JsonDialect of(SourceFacts facts) {
    return BY_FACT.getOrDefault(facts.get(AUX), UNKNOWN);
  }
}
