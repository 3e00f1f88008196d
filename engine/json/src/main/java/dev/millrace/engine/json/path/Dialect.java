package dev.millrace.engine.json.path;

import dev.millrace.engine.command.CommandError;

/**
 * Tracks whether the running command must behave as in RedisJSON or as in valkey-json. The code
 * asks this class wherever the two modules differ.
 *
 * <p>A command that depends on such a difference is <i>non-portable</i>, and is rewritten before it
 * is replicated. When a command is replayed from a master or an AOF, the module that wrote it
 * decides the behavior. If that module is unknown, the command fails at the first difference.
 *
 * <p>Owned by: executor thread.
 */
public final class Dialect {

  private JsonDialect current = JsonDialect.REDIS;

  /**
   * The dialect of the server that wrote the command. Unlike {@link #current}, it distinguishes all
   * RedisJSON versions.
   */
  private JsonDialect source = JsonDialect.REDIS;

  private boolean isPortable = true;

  /** Resets the state for a new command in the given dialect. */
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

  /**
   * Whether everything that the running command has done so far works the same in every JSON
   * module.
   */
  public boolean isPortable() {
    return isPortable;
  }

  /** Records that another module might interpret the command differently. */
  public void notPortable() {
    isPortable = false;
  }

  /**
   * Switches to the Redis dialect. Call this for syntax that valkey-json rejects, because such a
   * command cannot have come from valkey-json.
   */
  public void onlyRedis() {
    current = JsonDialect.REDIS;
    isPortable = false;
  }

  /**
   * Returns the dialect to follow, and marks the command as non-portable. Call this wherever the
   * JSON modules behave differently.
   *
   * @throws CommandError if the dialect is unknown
   */
  public JsonDialect resolve(String difference) {
    if (current == JsonDialect.UNKNOWN) {
      throw unknownDialect(difference);
    }
    isPortable = false;
    return current;
  }

  /**
   * Whether the command must behave as in valkey-json. Like {@link #resolve}, this marks the
   * command as non-portable, and throws if the dialect is unknown.
   */
  public boolean isValkey(String difference) {
    return resolve(difference) == JsonDialect.VALKEY;
  }

  /** Fails a valkey-json command whose result this server cannot reproduce. */
  public void refuseValkey(String difference) {
    if (isValkey(difference)) {
      throw new CommandError("ERR cannot reproduce valkey-json's result for " + difference);
    }
  }

  /**
   * Called for an escape sequence in a path. Fails the command if it may come from RedisJSON before
   * 8.6, because those versions do not decode the escape.
   */
  void requireDecodedEscapes() {
    if (source == JsonDialect.UNKNOWN) {
      throw unknownDialect("an escape in a path");
    }
    if (source == JsonDialect.REDIS_STACK || source == JsonDialect.REDIS_8_0) {
      throw new CommandError(
          "ERR cannot reproduce the result of an escape in a path for "
              + JsonDialect.DIRECTIVE
              + " "
              + source.fact());
    }
  }

  static CommandError unknownDialect(String difference) {
    return new CommandError(
        "ERR JSON modules differ on " + difference + "; set " + JsonDialect.DIRECTIVE);
  }
}
