package dev.millrace.engine.json.path;

import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.keyspace.JsonDialect;

/**
 * The dialect of the running command. Code consults it wherever the JSON modules differ. Doing so
 * fails the command if its source module is unknown, and prevents it from being propagated
 * verbatim.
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

  /** Returns the dialect without marking the command as non-portable. */
  public JsonDialect current() {
    return current;
  }

  /** Whether every module would have done the same so far. */
  public boolean isPortable() {
    return isPortable;
  }

  /** Records that another module might interpret the command differently. */
  public void notPortable() {
    isPortable = false;
  }

  /** Selects the Redis dialect, because valkey-json rejects this form of the command. */
  public void onlyRedis() {
    current = JsonDialect.REDIS;
    isPortable = false;
  }

  /**
   * Returns the dialect to follow where the modules differ.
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

  /** Fails a valkey-json command whose result this server cannot reproduce. */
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
