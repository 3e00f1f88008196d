package dev.millrace.engine.json.path;

import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.keyspace.JsonDialect;

/**
 * The dialect of the running command. Each place where the JSON modules differ asks here, which
 * also stops a command of an unknown module, and keeps a command from being propagated as it came.
 *
 * <p>Owned by: executor thread.
 */
public final class Dialect {

  private JsonDialect current = JsonDialect.REDIS;

  /** Tells apart the versions of RedisJSON that {@link #current} may treat as one. */
  private JsonDialect source = JsonDialect.REDIS;

  private boolean isPortable = true;

  /** Begins a command. */
  public void begin(JsonDialect dialect) {
    source = dialect;
    current =
        dialect == JsonDialect.MILLRACE || dialect == JsonDialect.REDIS_8_0
            ? JsonDialect.REDIS
            : dialect;
    isPortable = true;
  }

  /** The dialect, for a caller that has not met a difference yet. */
  public JsonDialect current() {
    return current;
  }

  /** Whether every module would have done the same so far. */
  public boolean isPortable() {
    return isPortable;
  }

  /** Another module might understand the command differently. */
  public void notPortable() {
    isPortable = false;
  }

  /** The command has a form that valkey-json refuses, so it cannot come from there. */
  public void onlyRedis() {
    current = JsonDialect.REDIS;
    isPortable = false;
  }

  /**
   * The dialect that decides a difference.
   *
   * @throws CommandError if it is unknown
   */
  public JsonDialect deciding(String difference) {
    if (current == JsonDialect.UNKNOWN) {
      throw undecided(difference);
    }
    isPortable = false;
    return current;
  }

  /** Whether valkey-json is {@link #deciding}. */
  public boolean isValkey(String difference) {
    return deciding(difference) == JsonDialect.VALKEY;
  }

  /** For a difference in which this server cannot reproduce valkey-json's result. */
  public void refuseValkey(String difference) {
    if (isValkey(difference)) {
      throw new CommandError("ERR cannot reproduce valkey-json's result for " + difference);
    }
  }

  /** For an escape that RedisJSON before 8.6 accepts and does not decode. */
  void requireDecodedEscapes() {
    if (source == JsonDialect.UNKNOWN) {
      throw undecided("an escape in a path");
    }
    if (source == JsonDialect.REDIS_STACK || source == JsonDialect.REDIS_8_0) {
      throw new CommandError(
          "ERR cannot reproduce the result of an escape in a path for "
              + JsonDialect.DIRECTIVE
              + " "
              + source.word());
    }
  }

  static CommandError undecided(String difference) {
    return new CommandError(
        "ERR JSON modules differ on " + difference + "; set " + JsonDialect.DIRECTIVE);
  }
}
