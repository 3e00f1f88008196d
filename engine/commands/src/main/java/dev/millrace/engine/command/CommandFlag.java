package dev.millrace.engine.command;

import java.util.Locale;

/** Command flags, in the order in which {@code COMMAND INFO} lists them. */
public enum CommandFlag {
  WRITE,
  READONLY,
  DENYOOM,
  ADMIN,
  PUBSUB,
  NOSCRIPT,
  BLOCKING,
  LOADING,
  STALE,
  SKIP_MONITOR,
  SKIP_SLOWLOG,
  ASKING,
  FAST,
  NO_AUTH,
  MAY_REPLICATE,
  NO_MANDATORY_KEYS,
  NO_ASYNC_LOADING,
  NO_MULTI,
  MOVABLEKEYS,
  ALLOW_BUSY;

  private final String word = name().toLowerCase(Locale.ROOT);

  /** The flag's name in Redis. */
  public String word() {
    return word;
  }
}
