package dev.millrace.engine.startup;

import java.util.function.Supplier;

/**
 * Chooses between the AOF and the dump at a start. A pure function; {@link FoundAof} gathers the
 * facts from the contents of the files, because a copy changes their times.
 */
final class StartRule {
  /** What the configuration says about persistence. */
  enum Setting {
    APPENDONLY_YES,
    /** Millrace then writes an AOF, and Redis does not. */
    UNSET,
    APPENDONLY_NO,
    /** {@code appendonly no} and no save points. */
    NO_PERSISTENCE
  }

  enum Aof {
    /** There is none, or it has neither a base nor a write. */
    NONE,
    CURRENT,
    /** A server has run in its directory without relying on it. */
    ABANDONED,
    /** Written by a stock server. It does not show whether it was in use until the end. */
    STOCK
  }

  enum Dump {
    NONE,
    UNREADABLE,
    /** The one that was last saved or loaded beside this AOF. */
    NOTED,
    /** The AOF notes another one, or that there was none. */
    BROUGHT,
    /** The AOF has no note, as after an earlier release. */
    UNKNOWN
  }

  /** The dump's position relative to the end of the AOF. */
  enum Order {
    SAME,
    /** It lies within the AOF's history. */
    BEHIND,
    /** It continues the AOF's history. */
    AHEAD,
    /** It has another history, and was saved after the last time that the AOF records. */
    NEWER,
    /** It has another history, and is not known to be newer. */
    OLDER
  }

  enum Choice {
    AOF,
    /** The dump, or an empty dataset if there is none. */
    DUMP,
    REFUSE
  }

  private StartRule() {}

  /** Asks for the order only if it matters, because that reads the ledger. */
  static Choice choose(Setting setting, Aof aof, Dump dump, Supplier<Order> order) {
    if (aof == Aof.NONE) {
      return Choice.DUMP;
    }
    if (setting == Setting.APPENDONLY_NO || setting == Setting.NO_PERSISTENCE) {
      return aof == Aof.CURRENT && losesWrites(setting, dump, order) ? Choice.REFUSE : Choice.DUMP;
    }
    if (dump == Dump.NONE || dump == Dump.UNREADABLE) {
      return Choice.AOF;
    }
    if (aof == Aof.ABANDONED && order.get() == Order.AHEAD) {
      return Choice.DUMP;
    }
    if (dump == Dump.NOTED || (setting == Setting.APPENDONLY_YES && aof != Aof.ABANDONED)) {
      return Choice.AOF;
    }
    return switch (order.get()) {
      case SAME -> Choice.AOF;
      case AHEAD, NEWER -> aof == Aof.STOCK ? Choice.REFUSE : Choice.DUMP;
      case BEHIND, OLDER ->
          setting == Setting.UNSET && dump == Dump.BROUGHT ? Choice.REFUSE : Choice.AOF;
    };
  }

  /** Whether ignoring a current AOF would lose writes that the operator has not given up. */
  private static boolean losesWrites(Setting setting, Dump dump, Supplier<Order> order) {
    return switch (dump) {
      case NONE -> setting != Setting.NO_PERSISTENCE;
      case UNREADABLE, BROUGHT -> false;
      case NOTED, UNKNOWN -> order.get() == Order.BEHIND || order.get() == Order.OLDER;
    };
  }
}
